//! Goes through statements, functions and the scripts that they call.

use super::command::{Command, inline_script, wrapped};
use super::conditions::{Status, matches};
use super::files::{Text, is_script};
use super::programs;
use super::state::{Scope, Shell};
use super::syntax::{Arm, Pipeline, Statement, StatementKind, Target, is_complete, parse};
use crate::intake::{Source, SourceLocation};
use vaultquake_input::shell::{Certainty, OUTPUT, UNKNOWN, Unset, file_name, is_name, is_shell};

const STEPS_MAX: usize = 20_000;
const DEPTH_MAX: usize = 64;
const ROUNDS_MAX: usize = 16;
const WORDS_MAX: usize = 256;

impl Shell<'_> {
    /// Follows a script that gets no arguments.
    pub fn run(&mut self, script: &Source) {
        self.variables.arguments = Some(Vec::new());
        self.in_scope(Scope::Script, |shell| shell.script(script));
    }

    /// Follows a script that a person calls, with any arguments.
    pub fn run_by_hand(&mut self, script: &Source) {
        self.variables.arguments = None;
        self.in_scope(Scope::Script, |shell| shell.script(script));
    }

    /// Follows a command that no shell has read, such as that of a container.
    pub fn start(&mut self, words: &[String], location: &SourceLocation) {
        self.in_scope(Scope::Script, |shell| shell.command(words, location));
    }

    fn script(&mut self, script: &Source) -> Status {
        self.steps += script.text.len() >> 8;
        self.is_cut_short |= !is_complete(script);
        self.block(&parse(script))
    }

    fn bounded(&mut self, follow: impl FnOnce(&mut Self) -> Status) -> Status {
        self.steps += 1 + self.variables.values.len() / 256;
        if self.steps > STEPS_MAX || self.depth > DEPTH_MAX {
            self.is_cut_short = true;
            return Status::Open(Certainty::Doubtful);
        }
        self.depth += 1;
        let status = follow(self);
        self.depth -= 1;
        status
    }

    fn block(&mut self, block: &[Pipeline]) -> Status {
        let mut status = Status::Presumed;
        for pipeline in block {
            status = match pipeline.needs {
                _ if self.leaves.is_some() => break,
                None => self.pipeline(pipeline),
                Some(needs) if status == Status::Known(!needs) => status,
                Some(needs) => {
                    let certainty = if needs && status == Status::Presumed {
                        Certainty::Sure
                    } else {
                        status.certainty()
                    };
                    let next = self.in_branch(certainty, |shell| shell.pipeline(pipeline));
                    // `program && exit` asks how the program has ended.
                    self.leaves = if status != Status::Presumed { self.leaves } else { None };
                    status.joined(needs, next)
                }
            };
        }
        status
    }

    fn pipeline(&mut self, pipeline: &Pipeline) -> Status {
        let first_command = self.commands.len();
        let Some((last, earlier)) = pipeline.statements.split_last() else { return Status::Presumed };
        for statement in earlier {
            self.input = self.captured(|shell| shell.statement(statement, first_command));
        }
        let status = self.statement(last, first_command);
        self.input = None;
        if pipeline.is_negated { status.negated() } else { status }
    }

    fn captured(&mut self, follow: impl FnOnce(&mut Self) -> Status) -> Option<Text> {
        let before = self.printed.take();
        self.in_subshell(follow);
        std::mem::replace(&mut self.printed, before)
    }

    fn substituted(&mut self, commands: &str, location: &SourceLocation) -> String {
        // Only the branches inside decide whether the output is known.
        let first_command = self.commands.len();
        let outer = std::mem::take(&mut self.branch);
        let printed = self.captured(|shell| shell.script(&Source::implied(location, commands.into())));
        self.branch = outer;
        self.commands[first_command..]
            .iter_mut()
            .for_each(|command| command.certainty = command.certainty.max(outer));
        match printed {
            Some(text) if text.certainty == Certainty::Sure => text.source.text.trim_end().into(),
            other => other.map_or(OUTPUT, |text| text.certainty.gap()).into(),
        }
    }

    fn fields(&mut self, words: &[String], location: &SourceLocation) -> Vec<String> {
        let variables = self.variables.clone();
        let is_test = words.first().is_some_and(|word| word == "[[");
        let of_word = |word: &String| {
            let fields = variables.fields(word, &mut |commands| self.substituted(commands, location));
            if is_test { vec![fields.join(" ")] } else { fields }
        };
        let fields: Vec<String> = words.iter().flat_map(of_word).take(WORDS_MAX).collect();
        self.steps += fields.iter().map(String::len).sum::<usize>() >> 8;
        fields
    }

    fn word(&mut self, word: &str, location: &SourceLocation) -> String {
        self.fields(&[word.to_owned()], location).join(" ")
    }

    fn statement(&mut self, statement: &Statement, first_command: usize) -> Status {
        self.bounded(|shell| shell.redirected(statement, first_command))
    }

    fn redirected(
        &mut self,
        Statement { kind, redirections, location }: &Statement,
        first_command: usize,
    ) -> Status {
        let mut output = None;
        let mut appends = false;
        for (operator, target) in redirections {
            match (*operator, target) {
                (_, Target::Heredoc { body, is_literal: true }) => {
                    self.input = Some(Text::sure(body.clone()))
                }
                (_, Target::Heredoc { body, .. }) => {
                    let text = self
                        .variables
                        .clone()
                        .expand(&body.text, false, &mut |commands| self.substituted(commands, location));
                    let is_editable = body.is_editable && text.lines().count() == body.text.lines().count();
                    self.input = Some(Text::sure(Source { text, is_editable, ..body.clone() }));
                }
                ("<" | "<<<", Target::Word(word)) => {
                    let word = self.word(word, location);
                    self.input = if *operator == "<" {
                        self.files.find(&word, &location.file)
                    } else {
                        Some(self.text(&word, location))
                    };
                }
                (">&", _) => output = Some("/dev/stderr".into()),
                (">" | ">>" | "&>" | "&>>", Target::Word(word)) => {
                    output = Some(self.word(word, location));
                    appends = operator.ends_with(">>");
                }
                _ => {}
            }
        }
        let Some(path) = output else { return self.compound(kind, location) };
        let before = self.printed.take();
        let status = self.compound(kind, location);
        let printed = std::mem::replace(&mut self.printed, before).unwrap_or_else(|| self.text("", location));
        self.write(&path, printed, appends);
        for command in
            self.commands[first_command..].iter_mut().filter(|command| command.location == *location)
        {
            command.output.get_or_insert_with(|| path.clone());
        }
        status
    }

    fn compound(&mut self, kind: &StatementKind, location: &SourceLocation) -> Status {
        match kind {
            StatementKind::Words(words) => {
                let words = self.fields(words, location);
                return self.command(&words, location);
            }
            StatementKind::Group(block) => return self.block(block),
            StatementKind::Subshell(block) => return self.in_subshell(|shell| shell.block(block)),
            StatementKind::Function { name, body } => {
                self.functions.insert(name.clone(), body.clone());
            }
            StatementKind::If { condition, then, otherwise } => {
                let status = self.block(condition);
                for (holds, block) in [(true, then), (false, otherwise)] {
                    if status != Status::Known(!holds) && self.leaves.is_none() {
                        self.in_branch(status.certainty(), |shell| shell.block(block));
                    }
                }
            }
            StatementKind::Case { word, arms } => self.case(word, arms, location),
            StatementKind::While { condition, is_until, body } => {
                self.in_loop(|shell| shell.repeat(condition, *is_until, body))
            }
            StatementKind::For { head, body } => self.in_loop(|shell| {
                let all_arguments = ["$@".to_owned()];
                let items = shell.fields(head.get(2..).unwrap_or(&all_arguments), location);
                let items: Vec<_> =
                    items.iter().take(ROUNDS_MAX).flat_map(|item| shell.files.expand(item)).collect();
                for item in items.iter().take(ROUNDS_MAX) {
                    let item = if item.contains('*') || item.contains("..") { OUTPUT } else { item };
                    shell.variables.set(head.first().map_or("", String::as_str), item);
                    shell.in_scope(Scope::Round, |shell| shell.block(body));
                }
            }),
        }
        Status::Presumed
    }

    fn case(&mut self, word: &str, arms: &[Arm], location: &SourceLocation) {
        let word = self.word(word, location);
        let mut certainty = Certainty::Sure;
        for arm in arms {
            let patterns = self.fields(&arm.patterns, location);
            let status = patterns
                .iter()
                .fold(Status::Known(false), |status, pattern| status.joined(false, matches(&word, pattern)));
            certainty = certainty.max(status.certainty());
            if status != Status::Known(false) {
                self.in_branch(certainty, |shell| shell.block(&arm.body));
            }
            if status == Status::Known(true) {
                break;
            }
        }
    }

    fn in_loop(&mut self, follow: impl FnOnce(&mut Self)) {
        let outer = std::mem::take(&mut self.loop_may_end);
        self.in_scope(Scope::Loop, follow);
        self.loop_may_end = outer;
    }

    /// Only a loop that uses up the arguments is followed more than once.
    fn repeat(&mut self, condition: &[Pipeline], is_until: bool, body: &[Pipeline]) {
        let first_command = self.commands.len();
        for _ in 0..ROUNDS_MAX {
            let arguments = self.variables.arguments.clone();
            let status = self.block(condition);
            if status == Status::Known(is_until) || self.leaves.is_some() {
                return;
            }
            self.in_branch(status.certainty(), |shell| {
                shell.in_scope(Scope::Round, |shell| shell.block(body))
            });
            if arguments == self.variables.arguments {
                break;
            }
        }
        let is_endless = |statement: &Statement| {
            let StatementKind::Words(words) = &statement.kind else { return false };
            words.len() <= 3 && words.iter().any(|word| matches!(&**word, "true" | ":" | "sleep"))
        };
        if !is_until
            && !self.loop_may_end
            && condition.iter().flat_map(|pipeline| &pipeline.statements).all(is_endless)
        {
            self.commands[first_command..].iter_mut().for_each(|command| command.repeats = true);
        }
    }

    fn command(&mut self, words: &[String], location: &SourceLocation) -> Status {
        self.bounded(|shell| shell.dispatch(words, location))
    }

    fn dispatch(&mut self, words: &[String], location: &SourceLocation) -> Status {
        let Some((first, arguments)) = words.split_first() else { return Status::Presumed };
        if let Some((name, value)) =
            first.split_once('=').filter(|(name, _)| is_name(name.trim_end_matches('+')))
        {
            if !arguments.is_empty() || self.variables.exports_all || self.variables.unset == Unset::Unknown {
                self.variables.exports.insert(name.to_owned(), true);
            } else if !self.variables.values.contains_key(name) {
                self.variables.exports.entry(name.to_owned()).or_insert(false);
            }
            let is_plain = !name.ends_with('+') && !value.starts_with('(');
            self.variables.set(name.trim_end_matches('+'), if is_plain { value } else { UNKNOWN });
            return self.command(arguments, location);
        }
        if let Some(body) = self.functions.remove(first) {
            let first_command = self.commands.len();
            let status = self.call(&body, arguments);
            // What a function only passes on stands where it is called.
            let is_passed_on =
                |command: &&mut Command| arguments.len() > 1 && command.words.ends_with(arguments);
            self.commands[first_command..]
                .iter_mut()
                .filter(is_passed_on)
                .for_each(|command| command.location = location.clone());
            self.functions.insert(first.clone(), body);
            return status;
        }
        if let Some([script, rest @ ..]) = inline_script(words) {
            return self.child(&self.text(script, location), rest.get(1..).unwrap_or_default());
        }
        if let Some(inner) = wrapped(words) {
            let status = self.command(inner, location);
            self.leaves = self.leaves.or((first == "exec").then_some(Scope::Script));
            return status;
        }
        match (first.as_str(), arguments) {
            ("eval", _) => self.script(&Source::implied(location, arguments.join(" "))),
            ("." | "source", [path, ..]) => {
                let Some(text) =
                    self.files.find(path, &location.file).filter(|text| text.source.text.trim() != OUTPUT)
                else {
                    self.variables.unset = Unset::Unknown;
                    return Status::Presumed;
                };
                self.scripts.insert(text.source.file.clone());
                self.in_branch(text.certainty, |shell| {
                    shell.in_scope(Scope::Function, |shell| shell.script(&text.source))
                })
            }
            _ => programs::builtin(self, file_name(first), arguments, location)
                .unwrap_or_else(|| self.program(words, location)),
        }
    }

    fn call(&mut self, body: &Statement, arguments: &[String]) -> Status {
        let outer_arguments = self.variables.arguments.replace(arguments.to_vec());
        let first_return = self.returns.len();
        let outer_hidden = std::mem::take(&mut self.hidden);
        let status = self.in_scope(Scope::Function, |shell| shell.statement(body, shell.commands.len()));
        for (name, value) in std::mem::replace(&mut self.hidden, outer_hidden).into_iter().rev() {
            self.variables.values.remove(&name);
            self.variables.values.extend(value.map(|value| (name, value)));
        }
        self.variables.arguments = outer_arguments;
        match &self.returns.split_off(first_return)[..] {
            [] => status,
            [(Some(succeeds), Certainty::Sure)] => Status::Known(*succeeds),
            all => {
                Status::Open(all.iter().fold(Certainty::AtRunTime, |worst, (_, branch)| worst.max(*branch)))
            }
        }
    }

    fn child(&mut self, script: &Text, arguments: &[String]) -> Status {
        self.in_subshell(|shell| {
            shell.variables.arguments = Some(arguments.to_vec());
            shell.in_branch(script.certainty, |shell| shell.script(&script.source))
        });
        Status::Presumed
    }

    fn program(&mut self, words: &[String], location: &SourceLocation) -> Status {
        let has_shell = is_shell(&words[0]);
        let has_interpreter =
            has_shell || matches!(file_name(&words[0]), "python" | "python3" | "ruby" | "node" | "perl");
        let script = (1..words.len()).find(|index| has_interpreter && !words[*index].starts_with('-'));
        let words = &words[script.unwrap_or(0)..];
        let name = file_name(&words[0]);
        let is_program =
            |text: &Text| text.source.text.trim() != OUTPUT && !matches!(name, "vault" | "bao" | "consul");
        let found =
            if is_shell(name) { self.input.take() } else { self.files.find(&words[0], &location.file) }
                .filter(is_program);
        if let Some(text) = found.as_ref().filter(|text| has_shell || is_script(name, &text.source.text)) {
            self.scripts.insert(text.source.file.clone());
            return self.child(text, &words[1..]);
        }
        let matters = |name: &str| {
            ["VAULT_", "BAO_", "PG", "AWS_ENDPOINT"].iter().any(|prefix| name.starts_with(prefix))
        };
        let environment =
            self.variables.values.iter().filter(|(name, value)| matters(name) && !value.is_empty());
        let writes_policy = words.windows(2).any(|pair| pair == ["policy", "write"]);
        let policy_file = if writes_policy { words.last() } else { None };
        let policy = match policy_file {
            Some(file) if file == "-" => self.input.clone(),
            file => file.and_then(|file| self.files.find(file, &location.file)),
        };
        let exported = ["VAULT_TOKEN", "BAO_TOKEN"].map(|name| self.variables.exports.get(name));
        let command = Command {
            policy: policy.map(|text| text.source),
            words: words.to_vec(),
            location: location.clone(),
            certainty: self.certainty(),
            lacks_exported_token: exported.iter().flatten().max() == Some(&&false),
            repeats: false,
            output: None,
            environment: environment.map(|(name, value)| (name.clone(), value.clone())).collect(),
            foreign_script: found.map(|text| text.source),
        };
        self.steps += command.environment.values().map(String::len).sum::<usize>() >> 12;
        let remote_shell =
            if command.is_remote() { words.iter().position(|word| is_shell(word)) } else { None };
        self.commands.push(command);
        if let Some(index) = remote_shell {
            return self.command(&words[index..], location);
        }
        programs::apply(self, name, &words[1..], location);
        match name {
            "sleep" => Status::Known(true),
            UNKNOWN => Status::Open(Certainty::Doubtful),
            "grep" | "command" | "which" => Status::Open(Certainty::AtRunTime),
            _ => Status::Presumed,
        }
    }
}

//! The statements of a script. What is no shell is skipped.

use crate::intake::{Source, SourceLocation};
use std::rc::Rc;
use vaultquake_input::shell::{Token, tokens};

/// Protects the stack.
const DEPTH_MAX: usize = 32;

pub(super) type Block = Vec<Pipeline>;

pub(super) struct Pipeline {
    /// The success of the pipeline before it that it needs: `true` after `&&`, and `false` after `||`.
    pub needs: Option<bool>,
    pub is_negated: bool,
    pub statements: Vec<Statement>,
}

pub(super) struct Statement {
    pub kind: StatementKind,
    pub redirections: Vec<(&'static str, Target)>,
    pub location: SourceLocation,
}

/// What follows the operator of a redirection.
pub(super) enum Target {
    Word(String),
    Heredoc { body: Source, is_literal: bool },
}

pub(super) enum StatementKind {
    Words(Vec<String>),
    Group(Block),
    Subshell(Block),
    If {
        condition: Block,
        then: Block,
        otherwise: Block,
    },
    While {
        condition: Block,
        is_until: bool,
        body: Block,
    },
    /// With the words from the variable's name on.
    For {
        head: Vec<String>,
        body: Block,
    },
    Case {
        word: String,
        arms: Vec<Arm>,
    },
    Function {
        name: String,
        body: Rc<Statement>,
    },
}

pub(super) struct Arm {
    pub patterns: Vec<String>,
    pub body: Block,
}

pub(super) fn parse(source: &Source) -> Block {
    Parser { source, tokens: tokens(&source.text).all, next: 0, depth: 0 }.block(&[])
}

/// A shell runs nothing of a line that leaves a quote or a bracket open.
pub(crate) fn is_complete(source: &Source) -> bool {
    tokens(&source.text).is_complete
}

struct Parser<'s> {
    source: &'s Source,
    tokens: Vec<(Token, usize)>,
    next: usize,
    depth: usize,
}

impl Parser<'_> {
    fn peek(&self, ahead: usize) -> Option<&str> {
        self.tokens.get(self.next + ahead).map(|(token, _)| match token {
            Token::Word(word) => word.as_str(),
            Token::Operator(operator) => operator,
            Token::OtherStream => "2>",
            Token::Heredoc { .. } => "",
        })
    }

    fn take(&mut self, text: &str) -> bool {
        let is_next = self.peek(0) == Some(text);
        self.next += usize::from(is_next);
        is_next
    }

    fn word(&mut self) -> Option<String> {
        let (Token::Word(word), _) = self.tokens.get(self.next)? else { return None };
        self.next += 1;
        Some(word.clone())
    }

    fn skip(&mut self, texts: &[&str]) {
        while texts.iter().any(|text| self.take(text)) {}
    }

    fn block(&mut self, ends: &[&str]) -> Block {
        let mut block = Vec::new();
        loop {
            self.skip(&["\n", ";", "&"]);
            if self.peek(0).is_none_or(|next| ends.contains(&next)) {
                return block;
            }
            let start = self.next;
            let needs = self.take("&&").then_some(true).or_else(|| self.take("||").then_some(false));
            self.skip(&["\n"]);
            let is_negated = self.take("!");
            let mut statements = vec![self.statement()];
            while self.take("|") {
                self.skip(&["\n", "&"]);
                statements.push(self.statement());
            }
            block.push(Pipeline { needs, is_negated, statements });
            self.next = self.next.max(start + 1);
        }
    }

    fn block_to(&mut self, end: &str) -> Block {
        let block = self.block(&[end]);
        self.take(end);
        block
    }

    fn statement(&mut self) -> Statement {
        let location = self.source.location(self.tokens.get(self.next).map_or(1, |(_, line)| *line));
        self.depth += 1;
        let mut kind = self.compound().unwrap_or(StatementKind::Words(Vec::new()));
        self.depth -= 1;
        let mut redirections = Vec::new();
        loop {
            let operators = [">", ">>", "&>", "&>>", ">&", "2>", "<", "<&", "<<", "<<-", "<<<"];
            if let Some(operator) = operators.into_iter().find(|operator| self.take(operator)) {
                redirections.extend(self.target().map(|target| (operator, target)));
                self.next += 1;
            } else if let StatementKind::Words(words) = &mut kind
                && let Some(word) = self.word()
            {
                words.push(word);
            } else {
                return Statement { kind, redirections, location };
            }
        }
    }

    fn target(&self) -> Option<Target> {
        match self.tokens.get(self.next)?.0.clone() {
            Token::Word(word) => Some(Target::Word(word)),
            Token::Heredoc { body, first_line, is_literal } => {
                let mut body = Source::implied(&self.source.location(first_line), body);
                body.indent = self.source.indent;
                body.is_editable = self.source.is_editable;
                body.origins = self.source.origins_of(&body.text, first_line);
                Some(Target::Heredoc { body, is_literal })
            }
            Token::Operator(_) | Token::OtherStream => None,
        }
    }

    fn compound(&mut self) -> Option<StatementKind> {
        let is_until = self.peek(0)? == "until";
        Some(if self.depth > DEPTH_MAX {
            self.next = self.tokens.len();
            return None;
        } else if self.take("{") {
            StatementKind::Group(self.block_to("}"))
        } else if self.take("(") {
            StatementKind::Subshell(self.block_to(")"))
        } else if self.take("if") || self.take("elif") {
            let condition = self.block_to("then");
            let then = self.block(&["elif", "else", "fi"]);
            let otherwise = if self.peek(0) == Some("elif") {
                vec![Pipeline { needs: None, is_negated: false, statements: vec![self.statement()] }]
            } else {
                self.take("else");
                self.block_to("fi")
            };
            StatementKind::If { condition, then, otherwise }
        } else if self.take("while") || self.take("until") {
            StatementKind::While { condition: self.block_to("do"), is_until, body: self.block_to("done") }
        } else if self.take("for") {
            let head = std::iter::from_fn(|| self.word().filter(|word| word != "do")).collect();
            self.skip(&[";", "\n", "do"]);
            StatementKind::For { head, body: self.block_to("done") }
        } else if self.take("case") {
            let word = self.word()?;
            self.skip(&["\n", "in"]);
            StatementKind::Case { word, arms: std::iter::from_fn(|| self.arm()).collect() }
        } else if self.take("function") || self.peek(1) == Some("(") && self.peek(2) == Some(")") {
            let name = self.word()?;
            self.take("(");
            self.skip(&[")", "\n"]);
            StatementKind::Function { name, body: Rc::new(self.statement()) }
        } else {
            return None;
        })
    }

    fn arm(&mut self) -> Option<Arm> {
        self.skip(&["\n", ";;", "("]);
        let mut patterns = vec![self.word().filter(|word| word != "esac")?];
        while self.take("|") {
            patterns.extend(self.word());
        }
        self.take(")");
        Some(Arm { patterns, body: self.block(&[";;", "esac"]) })
    }
}

//! Splits a template into text and tags, and tells what each tag does, whichever language it is of.

/// A longer tag is taken as text. The limit keeps the time linear.
const TAG_BYTES_MAX: usize = 2_000;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Tag<'t> {
    Text,
    Value(&'t str),
    /// A variable of a shell or of Terraform, perhaps with a default as in `${NAME:-default}`.
    Variable(&'t str),
    If(&'t str),
    Unless(&'t str),
    ElseIf(&'t str),
    Else,
    For {
        item: &'t str,
        list: &'t str,
    },
    /// A block that writes nothing where it stands, such as a macro.
    Definition,
    End,
    Set {
        name: &'t str,
        value: &'t str,
    },
    Include(&'t str),
    Nothing,
}

/// Each piece with its text. Together they are the whole template.
pub fn split(template: &str) -> Vec<(Tag<'_>, &str)> {
    let (mut pieces, mut done) = (Vec::new(), 0);
    for (at, _) in template.match_indices(['{', '<', '%', '$']) {
        if at < done {
            continue;
        }
        let mut end = template.len().min(at + TAG_BYTES_MAX);
        while !template.is_char_boundary(end) {
            end -= 1;
        }
        // `pa$word` is more likely a password than a variable.
        let follows_word = template[done..at].ends_with(|c: char| c.is_alphanumeric() || c == '$');
        if let Some((tag, length)) = tag_at(&template[at..end], follows_word) {
            pieces.extend([(Tag::Text, &template[done..at]), (tag, &template[at..at + length])]);
            done = at + length;
        }
    }
    pieces.push((Tag::Text, &template[done..]));
    pieces
}

fn tag_at(text: &str, follows_word: bool) -> Option<(Tag<'_>, usize)> {
    let between = |open: &str, close: &str| {
        let rest = text.strip_prefix(open)?;
        let inside = &rest[..rest.find(close)?];
        Some((inside.trim_matches(['-', '~', '+']).trim(), open.len() + inside.len() + close.len()))
    };
    if let Some((inside, length)) = between("{{", "}}") {
        // Servers resolve the templates of go-sockaddr themselves.
        let is_of_server = inside.starts_with("Get");
        let tag = if inside.starts_with("/*") { Some(Tag::Nothing) } else { statement(inside) };
        return Some((if is_of_server { Tag::Text } else { tag.unwrap_or(Tag::Value(inside)) }, length));
    }
    if let Some((inside, length)) = between("<%=", "%>") {
        return Some((Tag::Value(inside), length));
    }
    if let Some((_, length)) = between("{#", "#}").or_else(|| between("<%#", "%>")) {
        return Some((Tag::Nothing, length));
    }
    if let Some((inside, length)) = between("{%", "%}").or_else(|| between("<%", "%>")) {
        return Some((statement(inside).unwrap_or(Tag::Nothing), length));
    }
    if let Some((inside, length)) = between("%{", "}") {
        return Some((statement(inside)?, length));
    }
    if let Some((inside, length)) = between("${", "}").or_else(|| between("$${", "}")) {
        return (!inside.contains('\n')).then_some((Tag::Variable(inside), length));
    }
    if let Some((inside, length)) = between("$(", ")") {
        return (!inside.contains('\n') && !follows_word).then_some((Tag::Value(""), length));
    }
    let rest = text.strip_prefix('$').filter(|_| !follows_word)?;
    let name = rest.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next()?;
    name.starts_with(|c: char| c.is_ascii_alphabetic()).then_some((Tag::Variable(name), 1 + name.len()))
}

fn statement(inside: &str) -> Option<Tag<'_>> {
    let word = inside.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next()?;
    let rest = inside[word.len()..].trim();
    Some(match word {
        "if" | "with" => Tag::If(rest),
        "unless" => Tag::Unless(rest),
        "elif" | "elsif" => Tag::ElseIf(rest),
        "else" => rest.strip_prefix("if ").map_or(Tag::Else, Tag::ElseIf),
        "for" => rest.split_once(" in ").map(|(item, list)| Tag::For { item: item.trim(), list })?,
        "range" => Tag::For { item: "", list: "" },
        "macro" | "define" => Tag::Definition,
        "end" | "endif" | "endfor" | "endmacro" | "endwith" => Tag::End,
        "set" => rest.split_once('=').map(|(name, value)| Tag::Set { name: name.trim(), value })?,
        "include" => Tag::Include(rest.trim_end_matches("with context").trim()),
        _ if inside.contains(" do |") || inside.ends_with(" do") => Tag::For { item: "", list: "" },
        _ if inside.starts_with('$') && inside.contains(":=") => Tag::Nothing,
        _ => return None,
    })
}

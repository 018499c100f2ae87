//! Evaluates expressions and the bodies of blocks.

use super::functions;
use super::syntax::Lines;
use super::text::Text;
use super::value::{Data, Entries, Value};
use crate::intake::Source;
use crate::intake::budget::Budget;
use hcl_edit::expr::{
    BinaryOperator, Conditional, Expression, ForExpr, FuncCall, Object, ObjectKey, Traversal,
    TraversalOperator, UnaryOperator,
};
use hcl_edit::structure::{Block, Body};
use hcl_edit::{Decorated, Ident};
use std::collections::BTreeMap;
use std::rc::Rc;

/// What lies outside an expression.
pub trait Scope {
    /// The value of a name in its parts, such as `var.nodes` or `data.aws_subnet.a`.
    fn named(&self, name: &[&str]) -> Value;
    fn output(&self, module: usize, name: &str) -> Value;
    fn file(&self, path: &str) -> Option<&Source>;
    /// The names of the files directly in a folder.
    fn names_in(&self, _folder: &str) -> Vec<&str> {
        Vec::new()
    }
}

/// A large value takes more steps, which bounds the memory too.
fn within_budget(work: impl FnOnce() -> Value) -> Value {
    let value = Budget::nested(1, work).unwrap_or_default();
    Budget::spend(value.weight() / 256);
    value
}

#[derive(Clone)]
pub struct Evaluator<'e> {
    pub scope: &'e dyn Scope,
    pub lines: &'e Lines,
    /// The variables of loops and templates, `count` and `each`.
    pub bound: Entries,
}

impl Evaluator<'_> {
    pub fn value(&self, expression: &Expression) -> Value {
        let value = within_budget(|| self.unplaced(expression));
        if value.location.is_some() { value } else { value.placed(self.lines.location(expression)) }
    }

    fn unplaced(&self, expression: &Expression) -> Value {
        match expression {
            Expression::Null(_) => Data::Null.into(),
            Expression::Bool(flag) => (**flag).into(),
            Expression::Number(number) => number.as_f64().map(Value::from).unwrap_or_default(),
            Expression::String(text) => text.as_str().into(),
            Expression::Array(items) => items.iter().map(|item| self.value(item)).collect(),
            Expression::Object(object) => self.object(object),
            Expression::StringTemplate(template) => self.quoted(template),
            Expression::HeredocTemplate(heredoc) => self.in_lines(&heredoc.template, heredoc.indent()),
            Expression::Parenthesis(inner) => self.value(inner.inner()),
            Expression::Variable(name) => self.bound.get(name.as_str()).cloned().unwrap_or_default(),
            Expression::Conditional(conditional) => self.conditional(conditional),
            Expression::FuncCall(call) => self.call(call),
            Expression::Traversal(traversal) => self.traversal(traversal),
            Expression::UnaryOp(operation) => unary(*operation.operator, &self.value(&operation.expr)),
            Expression::BinaryOp(operation) => binary(
                *operation.operator,
                &self.value(&operation.lhs_expr),
                &self.value(&operation.rhs_expr),
            ),
            Expression::ForExpr(each) => self.comprehension(each).unwrap_or_default(),
        }
    }

    fn object(&self, object: &Object) -> Value {
        let mut entries = Entries::new();
        let mut uncertainty = None;
        for (key, item) in object.iter() {
            let key = match key {
                ObjectKey::Ident(name) => name.as_str().into(),
                ObjectKey::Expression(key) => self.value(key),
            };
            let Some(name) = key.text() else { return Value::default() };
            uncertainty = uncertainty.or(key.any_uncertainty());
            entries.insert(name, self.value(item.expr()));
        }
        Value::from(entries).made_uncertain(&uncertainty)
    }

    fn conditional(&self, conditional: &Conditional) -> Value {
        let condition = self.value(&conditional.cond_expr);
        let branches = [&conditional.false_expr, &conditional.true_expr];
        match condition.parsed::<bool>() {
            Some(holds) => {
                self.value(branches[usize::from(holds)]).made_uncertain(&condition.any_uncertainty())
            }
            None if condition.is_error() => condition,
            None => Value::unknown_from(&branches.map(|branch| self.value(branch))),
        }
    }

    pub fn in_loop(&self, key: Option<&Decorated<Ident>>, item: &Decorated<Ident>, pair: [Value; 2]) -> Self {
        let mut inner = self.clone();
        let names = [key, Some(item)].into_iter().zip(pair);
        inner.bound.extend(names.filter_map(|(name, value)| Some((name?.as_str().to_owned(), value))));
        inner
    }

    fn comprehension(&self, each: &ForExpr) -> Option<Value> {
        let collection = self.value(&each.intro.collection_expr);
        let mut uncertainty = collection.uncertainty.clone();
        let mut groups = BTreeMap::<String, Vec<Value>>::new();
        let Some(pairs) = collection.pairs() else { return Some(Value::unknown_from(&[collection])) };
        for pair in pairs {
            if !Budget::spend(self.bound.len()) {
                return None;
            }
            let inner = self.in_loop(each.intro.key_var.as_ref(), &each.intro.value_var, pair);
            let condition = each.cond.as_ref().map_or(true.into(), |filter| inner.value(&filter.expr));
            uncertainty = uncertainty.or(condition.any_uncertainty());
            if condition.parsed()? {
                let key = each.key_expr.as_ref().map_or("".into(), |key| inner.value(key));
                uncertainty = uncertainty.or(key.any_uncertainty());
                groups.entry(key.text()?).or_default().push(inner.value(&each.value_expr));
            }
        }
        let result = if each.key_expr.is_none() {
            groups.into_values().flatten().collect()
        } else if each.grouping {
            Value::map(groups.into_iter().map(|(key, group)| (key, Value::from_iter(group))))
        } else {
            Value::map(groups.into_iter().filter_map(|(key, mut group)| Some((key, group.pop()?))))
        };
        Some(result.made_uncertain(&uncertainty))
    }

    fn traversal(&self, traversal: &Traversal) -> Value {
        let steps = &traversal.operators;
        let root = traversal.expr.as_variable().map(|name| name.as_str());
        let Some(root) = root.filter(|root| !self.bound.contains_key(*root)) else {
            return self.follow(self.value(&traversal.expr), steps);
        };
        let mut name = vec![root];
        for step in steps.iter().take(if root == "data" { 2 } else { 1 }) {
            let TraversalOperator::GetAttr(part) = &**step else { return Value::default() };
            name.push(part.as_str());
        }
        self.follow(self.scope.named(&name), &steps[name.len() - 1..])
    }

    fn follow(&self, mut value: Value, mut steps: &[Decorated<TraversalOperator>]) -> Value {
        while let Some((step, rest)) = steps.split_first() {
            steps = rest;
            let key = match &**step {
                TraversalOperator::GetAttr(name) => name.as_str().into(),
                TraversalOperator::Index(key) => self.value(key),
                TraversalOperator::LegacyIndex(at) => Value::from(**at as f64),
                splat => {
                    // An index after `.*` picks from the result, and one after `[*]` from each item.
                    let index = rest.iter().position(|step| matches!(**step, TraversalOperator::Index(_)));
                    let end = if matches!(splat, TraversalOperator::AttrSplat(_)) { index } else { None };
                    let (of_each, after) = rest.split_at(end.unwrap_or(rest.len()));
                    value = within_budget(|| self.splat(&value, of_each));
                    steps = after;
                    continue;
                }
            };
            value = match value.data {
                Data::Module(module) => self.scope.output(module, &key.written()).within(&value),
                _ => value.index(&key),
            };
        }
        value
    }

    fn splat(&self, value: &Value, steps: &[Decorated<TraversalOperator>]) -> Value {
        if value.is_unknown() {
            return value.clone();
        }
        let items = value.items().unwrap_or(if value.is_null() { &[] } else { std::slice::from_ref(value) });
        items.iter().map(|item| self.follow(item.clone(), steps)).collect::<Value>().within(value)
    }

    fn call(&self, call: &FuncCall) -> Value {
        let mut arguments: Vec<_> = call.args.iter().map(|argument| self.value(argument)).collect();
        if let Some(last) = arguments.pop_if(|_| call.args.expand_final()) {
            let Some(items) = last.items() else { return Value::unknown_from(&[last]) };
            arguments.extend(items.iter().map(|item| item.clone().within(&last)));
        }
        match (call.name.name.as_str(), &arguments[..]) {
            _ if !call.name.namespace.is_empty() => Value::unknown_from(&arguments),
            ("file", [path]) => self.file(path),
            ("filebase64", [path]) => functions::call("base64encode", &[self.file(path)]),
            ("fileexists", [path]) if path.text().is_some() => {
                let is_missing = self.file(path).is_unknown();
                let uncertainty = if is_missing {
                    Some("it depends on a file that is not among yours".into())
                } else {
                    None
                };
                Value::from(!is_missing).made_uncertain(&path.any_uncertainty()).made_uncertain(&uncertainty)
            }
            ("fileset", [folder, pattern]) => self.fileset(folder, pattern).unwrap_or_default(),
            ("templatefile", [path, variables]) => self.template(&self.file(path), variables),
            ("templatestring", [text, variables]) => self.template(text, variables),
            ("get_terragrunt_dir", []) => self.scope.named(&["path", "module"]),
            (name, _) => functions::call(name, &arguments),
        }
    }

    /// The pattern must have one `*`, in the name of the file. Without a match, files may be missing.
    fn fileset(&self, folder: &Value, pattern: &Value) -> Option<Value> {
        let text = pattern.text()?;
        let (inner, name) = text.split_at(text.rfind('/').map_or(0, |slash| slash + 1));
        let (start, end) = name.split_once('*')?;
        let mut names = self.scope.names_in(&format!("{}/{inner}", folder.text()?));
        names.retain(|name| name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)));
        let set = Value::from(Data::Set(names.iter().map(|name| format!("{inner}{name}").into()).collect()));
        if names.is_empty() {
            None
        } else {
            Some(set.made_uncertain(&folder.uncertainty).made_uncertain(&pattern.uncertainty))
        }
    }

    pub fn file(&self, path: &Value) -> Value {
        let source = path.text().and_then(|path| self.scope.file(&path));
        source.map(file_content).unwrap_or_default().made_uncertain(&path.any_uncertainty())
    }

    /// The blocks of each type become a list, as in a plan.
    pub fn body(&self, body: &Body, address: &Rc<str>) -> Entries {
        let mut blocks = BTreeMap::<&str, Vec<Value>>::new();
        for block in body.blocks() {
            let (name, found) = match block.labels.first() {
                Some(name) if block.has_ident("dynamic") => {
                    (name.as_str(), self.dynamic(name.as_str(), &block.body, address))
                }
                _ => (block.ident.as_str(), Value::from_iter([self.block(block, address)])),
            };
            blocks.entry(name).or_default().push(found);
        }
        let blocks =
            blocks.into_iter().map(|(name, lists)| (name.to_owned(), functions::call("concat", &lists)));
        let attributes = body.attributes().filter(|attribute| !attribute.has_key("depends_on"));
        let entries = attributes.map(|attribute| match attribute.key.as_str() {
            // It lists names, which have no values.
            key @ "ignore_changes" => (key.to_owned(), attribute.value.to_string().into()),
            key => (key.to_owned(), self.value(&attribute.value)),
        });
        entries.chain(blocks).collect()
    }

    fn block(&self, block: &Block, address: &Rc<str>) -> Value {
        let mut value = within_budget(|| {
            let mut entries = self.body(&block.body, address);
            // The file that a provisioner copies or runs.
            if block.has_ident("provisioner")
                && let Some(path) = entries.get("source").or(entries.get("script"))
            {
                entries.insert("content".to_owned(), self.file(path));
            }
            Data::Block(entries.into()).into()
        });
        value.references.insert(address.clone());
        value.placed(self.lines.location(&block.ident))
    }

    fn dynamic(&self, name: &str, body: &Body, address: &Rc<str>) -> Value {
        let collection =
            body.get_attribute("for_each").map(|each| self.value(&each.value)).unwrap_or_default();
        let Some((pairs, content)) = collection.pairs().zip(body.get_blocks("content").next()) else {
            return Value::from_iter([Value::default()]);
        };
        let iterator = body.get_attribute("iterator").and_then(|iterator| iterator.value.as_variable());
        let name = iterator.map_or(name, |name| name.as_str());
        let block = |pair| self.with(name, key_and_value(pair)).block(content, address);
        pairs.into_iter().map(block).collect::<Value>().made_uncertain(&collection.uncertainty)
    }

    pub fn with(&self, name: &str, value: Value) -> Self {
        let mut inner = self.clone();
        inner.bound.insert(name.to_owned(), value);
        inner
    }
}

pub fn key_and_value(pair: [Value; 2]) -> Value {
    Value::map(["key", "value"].into_iter().zip(pair))
}

pub fn file_content(source: &Source) -> Value {
    let content = source.text.clone();
    let lines = (source.first_line..).take(if source.is_editable { content.lines().count() } else { 0 });
    let text = Text { lines: lines.collect(), content, indent: source.indent, ..Text::default() };
    Value::from(Data::Text(text.into())).placed(source.location(1))
}

fn unary(operator: UnaryOperator, operand: &Value) -> Value {
    let result = match operator {
        UnaryOperator::Neg => operand.parsed().map(|number: f64| Value::from(0.0 - number)),
        UnaryOperator::Not => operand.parsed().map(|flag: bool| Value::from(!flag)),
    };
    result.unwrap_or_default().made_uncertain(&operand.any_uncertainty())
}

fn binary(operator: BinaryOperator, left: &Value, right: &Value) -> Value {
    let numbers = left.parsed::<f64>().zip(right.parsed::<f64>());
    let compute = |compute: fn(f64, f64) -> Value| numbers.map(|(left, right)| compute(left, right));
    let result = match operator {
        BinaryOperator::And | BinaryOperator::Or => {
            let decisive = operator == BinaryOperator::Or;
            let flags = [left.parsed::<bool>(), right.parsed()];
            if flags.contains(&Some(decisive)) { Some(decisive) } else { flags[0].and(flags[1]) }
                .map(Value::from)
        }
        _ if left.is_error() || right.is_error() => Some(Data::Error.into()),
        BinaryOperator::Eq => left.equals(right).map(Value::from),
        BinaryOperator::NotEq => left.equals(right).map(|is_equal| Value::from(!is_equal)),
        BinaryOperator::Less => compute(|a, b| (a < b).into()),
        BinaryOperator::LessEq => compute(|a, b| (a <= b).into()),
        BinaryOperator::Greater => compute(|a, b| (a > b).into()),
        BinaryOperator::GreaterEq => compute(|a, b| (a >= b).into()),
        BinaryOperator::Plus => compute(|a, b| (a + b).into()),
        BinaryOperator::Minus => compute(|a, b| (a - b).into()),
        BinaryOperator::Mul => compute(|a, b| (a * b).into()),
        BinaryOperator::Div => compute(|a, b| (a / b).into()),
        BinaryOperator::Mod => compute(|a, b| (a % b).into()),
    };
    let mut known = [left, right].into_iter().filter(|operand| !operand.is_unknown());
    result.unwrap_or_default().made_uncertain(&known.find_map(Value::any_uncertainty))
}

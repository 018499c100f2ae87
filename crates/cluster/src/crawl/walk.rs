//! Finds everything that can be read, from the server's own description of its API and from its lists.

use super::volatile_fields::left_out;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use vaultquake_client::{Client, ClientError};
use vaultquake_model::CutList;

/// More paths than any documented deployment has. [`walk`] counts further ones, and leaves them out.
const PATHS_MAX: usize = vaultquake_model::COMPARED_PATHS_MAX as usize;
const DEPTH_MAX: usize = 8;
const AGAIN_AFTER: Duration = Duration::from_millis(500);
/// These first parts of a path are not mounts of the deployment.
const OF_THE_SERVER: [&str; 4] = ["sys", "auth", "identity", "cubbyhole"];

#[derive(Default)]
pub struct Walked {
    /// The paths below `/v1/`, with their queries.
    pub paths: Vec<String>,
    /// The paths of the description that were not requested, each with the reason.
    pub left_out: Vec<(String, String)>,
    pub cuts: Vec<CutList>,
}

#[derive(Deserialize)]
struct Described {
    paths: BTreeMap<String, DescribedPath>,
}

#[derive(Deserialize)]
struct DescribedPath {
    get: Option<DescribedGet>,
    post: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct DescribedGet {
    #[serde(default)]
    parameters: Vec<Parameter>,
}

impl DescribedGet {
    /// Whether the path can be read and not only listed.
    fn reads(&self) -> bool {
        !self.parameters.iter().any(|parameter| parameter.name == "list" && parameter.required)
    }
}

#[derive(Deserialize)]
struct Parameter {
    name: String,
    #[serde(default)]
    required: bool,
}

async fn describe(client: &Client, namespace: &str) -> Result<Described, ClientError> {
    let response = client.get(&format!("{namespace}sys/internal/specs/openapi")).await?;
    serde_json::from_value(response.body).map_err(|error| ClientError::NoAnswer {
        what: "the description of the API".to_owned(),
        why: error.to_string(),
    })
}

/// The described paths that can be both read and written, with their parameters in braces.
pub async fn writable(client: &Client) -> Result<Vec<String>, ClientError> {
    let described = describe(client, "").await?;
    let is_writable =
        |path: &DescribedPath| path.post.is_some() && path.get.as_ref().is_some_and(DescribedGet::reads);
    let paths = described.paths.into_iter().filter(|(_, path)| is_writable(path));
    Ok(paths.map(|(template, _)| template.trim_matches('/').to_owned()).collect())
}

/// Which part of the API is walked.
pub struct Scope<'a> {
    /// The namespace, with a slash at the end; empty for the one that the client is in.
    pub namespace: &'a str,
    /// Why the paths of a template are not looked for. `None` if they are.
    pub left_out: &'a (dyn Fn(&str) -> Option<&'static str> + Sync),
    /// The maximum number of names that replace one parameter of a template.
    pub names_max: fn(&str) -> usize,
}

/// Every readable path that is `wanted`.
pub async fn walk(client: &Client, wanted: fn(&str) -> bool) -> Result<Walked, ClientError> {
    let everything = Scope { namespace: "", left_out: &|_| None, names_max: |_| usize::MAX };
    let mut walked = walk_within(client, &everything, wanted).await?;
    if walked.paths.len() > PATHS_MAX {
        let further = walked.paths.len() - PATHS_MAX;
        walked.left_out.push((format!("{further} paths"), format!("only {PATHS_MAX} are compared")));
        walked.paths = fair_share(walked.paths, PATHS_MAX);
    }
    Ok(walked)
}

/// Only the mounts with the most paths lose some, so that many secrets do not crowd out the policies below
/// `sys/`.
fn fair_share(paths: Vec<String>, count: usize) -> Vec<String> {
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    let with_rank = |path: String| {
        let rank = seen.entry(path.split('/').next().unwrap_or_default().to_owned()).or_default();
        *rank += 1;
        (*rank, path)
    };
    let ranked: BTreeSet<_> = paths.into_iter().map(with_rank).collect();
    let kept: BTreeSet<_> = ranked.into_iter().take(count).map(|(_, path)| path).collect();
    kept.into_iter().collect()
}

/// Every readable path of the scope that is `wanted`. The paths begin with the namespace.
pub async fn walk_within(
    client: &Client,
    scope: &Scope<'_>,
    wanted: fn(&str) -> bool,
) -> Result<Walked, ClientError> {
    let described = describe(client, scope.namespace).await?;
    let mut walk = Walk {
        client,
        namespace: scope.namespace,
        names: BTreeMap::new(),
        found: BTreeSet::new(),
        cuts: Vec::new(),
        too_deep: BTreeSet::new(),
    };
    let mut skipped = Vec::new();
    for (template, path) in &described.paths {
        let template = template.trim_start_matches('/').trim_end_matches('/');
        let Some(get) = &path.get else { continue };
        if let Some(reason) = left_out(template).or_else(|| (scope.left_out)(template)) {
            skipped.push((template.to_owned(), reason.to_owned()));
            continue;
        }
        let lists = get.parameters.iter().any(|parameter| parameter.name == "list");
        let reads = get.reads();
        let (concrete, further) = walk.expand(template, (scope.names_max)(template)).await;
        if further > 0 {
            skipped.push((template.to_owned(), format!("{further} further names")));
        }
        for concrete in concrete {
            if lists {
                walk.found.insert(format!("{concrete}?list=true"));
            }
            if reads {
                walk.found.insert(concrete);
            }
        }
    }
    skipped
        .extend(walk.too_deep.into_iter().map(|prefix| (prefix, format!("folders below level {DEPTH_MAX}"))));
    let paths = walk.found.into_iter().filter(|path| wanted(path));
    let paths = paths.map(|path| format!("{}{path}", scope.namespace)).collect();
    Ok(Walked { paths, left_out: skipped, cuts: walk.cuts })
}

struct Walk<'a> {
    client: &'a Client,
    namespace: &'a str,
    /// The names below each prefix that was listed.
    names: BTreeMap<String, Vec<String>>,
    found: BTreeSet<String>,
    /// The prefixes whose folders go deeper than [`DEPTH_MAX`].
    too_deep: BTreeSet<String>,
    cuts: Vec<CutList>,
}

impl Walk<'_> {
    /// The paths that the template stands for, with the existing names in place of its parameters, and how
    /// many names were left out.
    async fn expand(&mut self, template: &str, names_max: usize) -> (Vec<String>, usize) {
        let mut begun = vec![String::new()];
        let mut left_out = 0;
        let mut rest = template;
        while let Some((before, after)) = rest.split_once('{') {
            let Some((_, after)) = after.split_once('}') else { break };
            let mut further = Vec::new();
            for prefix in begun {
                let prefix = format!("{prefix}{before}");
                let prefix = prefix.trim_end_matches('/');
                let names = self.below(prefix).await;
                if names.len() > names_max
                    && let Some(last) = names_max.checked_sub(1)
                {
                    left_out += names.len() - names_max;
                    self.cuts.push(CutList {
                        before: format!("{}{prefix}/", self.namespace),
                        after: after.to_owned(),
                        last: names[last].clone(),
                    });
                }
                further.extend(names.iter().take(names_max).map(|name| format!("{prefix}/{name}")));
            }
            begun = further;
            rest = after;
        }
        (begun.into_iter().map(|prefix| format!("{prefix}{rest}")).collect(), left_out)
    }

    /// All names below a prefix, including those in folders, if the server lists them.
    async fn below(&mut self, prefix: &str) -> Vec<String> {
        if let Some(names) = self.names.get(prefix) {
            return names.clone();
        }
        let mut names = Vec::new();
        let mut folders = vec![(String::new(), 0)];
        while let Some((folder, depth)) = folders.pop() {
            for name in self.listed(prefix, &folder).await {
                match name.strip_suffix('/') {
                    Some(inner) if depth < DEPTH_MAX => {
                        self.found.insert(format!("{prefix}/{folder}{inner}?list=true"));
                        folders.push((format!("{folder}{inner}/"), depth + 1));
                    }
                    Some(_) => self.too_deep.extend([prefix.to_owned()]),
                    None => names.push(format!("{folder}{name}")),
                }
            }
        }
        if names.is_empty() {
            names = self.names_outside_lists(prefix).await;
        }
        // In the same order on every version, whatever else is there.
        names.sort_unstable();
        self.names.insert(prefix.to_owned(), names.clone());
        names
    }

    async fn listed(&self, prefix: &str, folder: &str) -> Vec<String> {
        let path = format!("{}{prefix}/{folder}", self.namespace);
        let path = format!("{}?list=true", path.trim_end_matches('/'));
        let mut response = self.client.get(&path).await;
        // With 404 there is no such list, or it is empty. Any other error would make everything in it look
        // missing.
        if !matches!(response, Ok(_) | Err(ClientError::Refused { status: 400..500, .. })) {
            tokio::time::sleep(AGAIN_AFTER).await;
            response = self.client.get(&path).await;
        }
        let Ok(response) = response else { return Vec::new() };
        texts(&response.body["data"]["keys"]).map(str::to_owned).collect()
    }

    /// Finds names that are not in a list. Mounts are in an object, and the values of a store have the names
    /// of its metadata.
    async fn names_outside_lists(&mut self, prefix: &str) -> Vec<String> {
        let mount = prefix.split('/').next().unwrap_or_default();
        let sibling = format!("{mount}/metadata");
        if !OF_THE_SERVER.contains(&mount) && prefix != sibling {
            let names = Box::pin(self.below(&sibling)).await;
            if !names.is_empty() {
                return names;
            }
        }
        let Ok(response) = self.client.get(&format!("{}{prefix}", self.namespace)).await else {
            return Vec::new();
        };
        let listed = response.body["data"].as_object().cloned().unwrap_or_default();
        listed.keys().filter_map(|name| name.strip_suffix('/')).map(str::to_owned).collect()
    }
}

/// The strings of an array.
fn texts(array: &serde_json::Value) -> impl Iterator<Item = &str> {
    array.as_array().into_iter().flatten().filter_map(serde_json::Value::as_str)
}

#[cfg(test)]
mod tests {
    use super::fair_share;

    #[test]
    fn many_secrets_do_not_crowd_out_the_policies() {
        let paths =
            ["auth/a", "secret/1", "secret/2", "secret/3", "secret/4", "sys/policy/a", "sys/policy/b"];
        let kept = fair_share(paths.map(str::to_owned).into(), 5);
        assert_eq!(kept, ["auth/a", "secret/1", "secret/2", "sys/policy/a", "sys/policy/b"]);
    }
}

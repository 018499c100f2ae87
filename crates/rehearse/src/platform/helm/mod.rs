//! A copy of a Helm release, in a new namespace of a cluster that the user has marked as disposable.

mod isolate;
mod network_policy;

use crate::platform::program::{output, output_with};
use crate::platform::{Copy, Entrance, SealSubstitute, Upgrade, Workplace};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use vaultquake_cluster::machine::ChildProcess;
use vaultquake_machine::cleanup::OwnedNamespace;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::put_whole;
use vaultquake_model::rehearsal::platform::{Applier, HelmInstall, HelmRelease, Platform, StatefulSet};
use vaultquake_model::{Product, bail, shell_quote};

/// The releases that a copy is made from.
pub struct Releases {
    pub context: String,
    pub set: StatefulSet,
    pub today: HelmInstall,
    /// That of `--to-files`.
    pub next: Option<HelmInstall>,
}

impl Releases {
    /// # Errors
    /// Why there can be no copy, as a clause.
    pub fn check(&self, upgrade: &Upgrade) -> Result<()> {
        let cluster = &upgrade.cluster;
        let is_a_move = upgrade.from.product != upgrade.to.product;
        if self.next.is_none() && (cluster.has_new_files || cluster.has_new_plugins || is_a_move) {
            bail!("--to-files does not name the whole values for the new version");
        }
        Ok(())
    }

    /// Tries the tools, and the context.
    pub fn reach(context: &str) -> Result<()> {
        output(Command::new("helm").arg("version"))?;
        let version = ["--context", context, "--request-timeout=20s", "get", "--raw=/version"];
        output(Command::new("kubectl").args(version))
            .map(drop)
            .context(&format!("`{context}` does not respond"))
    }
}

/// The namespace of the copy.
struct Namespace {
    context: String,
    name: String,
}

impl Namespace {
    /// It gets the name of the team's namespace if that is free, because their certificates may have that
    /// name.
    fn create(place: &Workplace, context: &str, wanted: Option<&str>) -> Result<Self> {
        let run_id = place.owner.run_id.clone();
        let labels = json!({ OwnedNamespace::LABEL: run_id });
        OwnedNamespace { context: context.to_owned(), run_id }.expect(&place.folder)?;
        let create = |name: &str| -> Result<Self> {
            let namespace = Self { context: context.to_owned(), name: name.to_owned() };
            let metadata = json!({ "name": name, "labels": labels });
            namespace
                .send("create", &json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }))?;
            Ok(namespace)
        };
        wanted.and_then(|name| create(name).ok()).map_or_else(|| create(&place.owner.name("copy")), Ok)
    }

    fn kubectl(&self) -> Command {
        let mut command = Command::new("kubectl");
        command.args(["--context", &self.context, "-n", &self.name]);
        command
    }

    fn helm(&self) -> Command {
        let mut command = Command::new("helm");
        command.args(["--kube-context", &self.context, "-n", &self.name]);
        command
    }

    fn send(&self, verb: &str, object: &Value) -> Result<()> {
        output_with(self.kubectl().args([verb, "-f", "-"]), |input| Ok(serde_json::to_writer(input, object)?))
            .map(drop)
    }

    fn get(&self, arguments: &[&str]) -> Result<Value> {
        Ok(serde_json::from_str(&output(self.kubectl().args(["get", "-o", "json"]).args(arguments))?)?)
    }
}

/// The files with which one version is installed.
struct Side {
    chart: PathBuf,
    values: PathBuf,
    objects: PathBuf,
}

pub struct HelmCopy {
    upgrade: Upgrade,
    namespace: Namespace,
    release: String,
    stateful_set: String,
    /// For the old and the new version.
    sides: [Side; 2],
    differences: Vec<String>,
    proxy: Option<ChildProcess>,
}

impl HelmCopy {
    /// Isolates a namespace. No pod of the team's runs yet.
    ///
    /// # Errors
    /// Why there can be no copy, as a clause.
    pub fn create(
        place: &Workplace,
        mut upgrade: Upgrade,
        Releases { context, set, today, next }: Releases,
        seal: Option<SealSubstitute>,
    ) -> Result<Self> {
        let namespace = Namespace::create(place, &context, set.namespace.as_deref())?;
        let release = today.name.clone();
        let mut new = next.unwrap_or(today.clone());
        let mut old = today;
        let tag =
            |install: &HelmInstall| install.values["server"]["image"]["tag"].as_str().map(str::to_owned);
        new.values["server"]["image"]["tag"] = upgrade.new_tag(tag(&new).as_deref()).into();
        // Otherwise the version of the chart decides it, which the files may not tell.
        old.values["server"]["image"]["tag"] =
            tag(&old).unwrap_or(upgrade.from.version.replace('+', "-")).into();

        let mut workload = Value::Null;
        let mut side = |name: &str, mut install: HelmInstall| -> Result<Side> {
            isolate::values(&mut install, seal.as_ref())?;
            let file = |ending: &str| place.files.join(format!("{name}-{ending}"));
            let chart = get_chart(&install, &set.applier, file("chart"))?;
            let side = Side { chart, values: file("values.json"), objects: file("objects.json") };
            put_whole(&side.values, install.values.to_string().as_bytes(), 0o600)?;
            let objects = json!({ "apiVersion": "v1", "kind": "List", "items": install.objects });
            put_whole(&side.objects, objects.to_string().as_bytes(), 0o600)?;
            let mut template = namespace.helm();
            template
                .args(["template", &release, "--skip-tests"])
                .arg(&side.chart)
                .arg("-f")
                .arg(&side.values);
            let rendered = output(&mut template).context("`helm template` failed")?;
            let found = isolate::check(
                &serde_saphyr::from_multiple::<serde_json::Value>(&rendered)
                    .map_err(|_| "the chart is no YAML")?,
            )?;
            if workload.is_null() {
                workload = found;
            }
            Ok(side)
        };
        let sides = [side("old", old)?, side("new", new)?];
        upgrade.require_nodes(workload["spec"]["replicas"].as_u64().unwrap_or(1) as usize)?;
        let server = &workload["spec"]["template"]["spec"]["containers"][0];
        place.say(&format!("isolating the namespace {}", namespace.name));
        network_policy::isolate(
            &namespace,
            &workload["spec"]["template"]["spec"],
            upgrade.from.product.as_str(),
        )?;

        let mut differences = vec![format!(
            "The copy ran in the new namespace `{}` of the context `{context}`. It had no Ingress and no load \
             balancer, and could reach only DNS and the API of Kubernetes. The lines that edit your files did \
             not run.",
            namespace.name
        )];
        differences.extend(seal.map(|seal| seal.description));
        let applier = match set.applier {
            Applier::Helm(_) => {
                Applier::Helm(HelmRelease { name: Some(release.clone()), ..HelmRelease::default() })
            }
            _ => {
                differences.push(
                    "`helm upgrade` took the place of the commands for your own tools, which did not run."
                        .into(),
                );
                Applier::Unknown
            }
        };
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let stateful_set = text(&workload["metadata"]["name"]);
        upgrade.cluster.version_lines = None;
        upgrade.cluster.platform = Some(Platform::Kubernetes(StatefulSet {
            name: Some(stateful_set.clone()),
            container: Some(text(&server["name"])),
            headless_service: Some(text(&workload["spec"]["serviceName"])),
            namespace: Some(namespace.name.clone()),
            context: Some(context),
            applier,
            ..set
        }));
        Ok(Self { upgrade, namespace, release, stateful_set, sides, differences, proxy: None })
    }

    fn kubectl(&self, arguments: &str) -> String {
        let Namespace { context, name } = &self.namespace;
        format!("kubectl --context {} -n {name} {arguments}", shell_quote(context))
    }

    /// Starts a proxy that leads only to the services of this namespace, and returns its URL.
    fn start_proxy(&mut self) -> Result<String> {
        let services = format!("/api/v1/namespaces/{}/services", self.namespace.name);
        let (reader, writer) = std::io::pipe()?;
        let mut command = self.namespace.kubectl();
        command.args(["proxy", "--port=0", &format!("--accept-paths=^{services}/[^/]+/proxy/")]);
        command.stdout(writer).stderr(Stdio::null());
        self.proxy = Some(ChildProcess::spawn_with_descendants(command, Stdio::null())?);
        let mut line = String::new();
        BufReader::new(reader).read_line(&mut line)?;
        let address = line.split_whitespace().next_back().ok_or("`kubectl proxy` did not start")?;
        Ok(format!("http://{address}{services}"))
    }
}

/// The variable `CHART` counts before the repository in the files, as it does on a page without one.
fn get_chart(install: &HelmInstall, applier: &Applier, folder: PathBuf) -> Result<PathBuf> {
    let official = match install.product {
        Product::Vault => "https://helm.releases.hashicorp.com",
        Product::OpenBao => "https://openbao.github.io/openbao-helm",
    };
    let mut pull = Command::new("helm");
    match (std::env::var("CHART").ok(), applier) {
        (Some(chart), _) if std::fs::exists(&chart)? => return Ok(std::path::absolute(chart)?),
        (Some(chart), _) => pull.args(["pull", &chart]),
        (None, Applier::Helm(HelmRelease { chart: Some((chart, url)), .. })) => {
            pull.args(["pull", chart, "--repo", url])
        }
        (None, _) => pull.args(["pull", install.product.name(), "--repo", official]),
    };
    pull.args(install.chart_version.iter().map(|version| format!("--version={version}")));
    std::fs::create_dir(&folder)?;
    let pulled = output(pull.arg("--destination").arg(&folder));
    pulled.explain(|error| {
        format!("the chart cannot be pulled ({error}); name a copy of it in the variable CHART")
    })?;
    Ok(std::fs::read_dir(folder)?.next().ok_or("`helm pull` saved no chart")??.path())
}

impl Copy for HelmCopy {
    fn name(&self) -> &'static str {
        "your Helm release"
    }

    fn upgrade(&self) -> &Upgrade {
        &self.upgrade
    }

    fn differences(&self) -> Vec<String> {
        self.differences.clone()
    }

    fn prelude(&self) -> String {
        let Namespace { context, name } = &self.namespace;
        let helm = format!("helm --kube-context {} -n {name}", shell_quote(context));
        let release = shell_quote(&self.release);
        let word = |path: &PathBuf| shell_quote(&path.to_string_lossy());
        let [old, new] = self.sides.each_ref().map(|Side { chart, values, objects }| {
            shell_quote(&format!("install_release {} {} {}", word(chart), word(values), word(objects)))
        });
        format!(
            r#"install_release() {{
  local force=
  ! {helm} get metadata {release} 2>/dev/null | grep -q '^APPLY_METHOD: server-side' || force=--force-conflicts
  {{ grep -Fq '"items":[]' "$3" || {} >/dev/null; }} &&
    {helm} upgrade --install {release} "$1" -f "$2" --reset-values $force >/dev/null
}}
CHART={} APPLY_OLD={old} APPLY_NEW={new}"#,
            self.kubectl("apply --server-side -f \"$3\""),
            word(&self.sides[0].chart),
        )
    }

    fn start(&self, _node: &str) -> String {
        let exists = self.kubectl(&format!("get statefulset {}", self.stateful_set));
        format!("{exists} >/dev/null 2>&1 || eval \"$APPLY_OLD\"")
    }

    fn restart(&self, node: &str) -> String {
        self.kubectl(&format!("delete pod {node}"))
    }

    fn start_rest(&self) -> String {
        "true".to_owned()
    }

    /// The API server picks a ready pod of the service for each request, as the nodes do for each connection.
    fn entrances(&mut self) -> Result<Vec<Entrance>> {
        let proxy = self.start_proxy()?;
        let listed = self.namespace.get(&["services"])?;
        let of_service = |service: &Value| {
            let spec = &service["spec"];
            let name = service["metadata"]["name"].as_str()?;
            let is_for_clients = spec["clusterIP"] != "None" && spec["selector"]["component"] == "server";
            let port = spec["ports"][0]["port"].as_u64()?;
            let urls = ["https", "http"].map(|scheme| format!("{proxy}/{scheme}:{name}:{port}/proxy")).into();
            let entrance =
                Entrance { name: format!("the service {name}"), urls, balancer: Some(name.to_owned()) };
            if is_for_clients && !name.ends_with("-standby") { Some(entrance) } else { None }
        };
        let mut entrances: Vec<_> =
            listed["items"].as_array().into_iter().flatten().filter_map(of_service).collect();
        entrances.sort_by_key(|entrance| !entrance.name.ends_with("-active"));
        Ok(entrances)
    }

    fn balancers(&self) -> Vec<String> {
        Vec::new()
    }

    fn has_exited(&self) -> bool {
        let pods = output(self.namespace.kubectl().args(["get", "pods", "-l", "component=server"]));
        pods.is_ok_and(|table| table.contains("CrashLoopBackOff") || table.contains("Error"))
    }

    /// A container that cannot start leaves only an event.
    fn logs(&self, seconds: u64) -> String {
        let mut events = self.namespace.kubectl();
        events.args(["get", "pods", "-l", "component=server", "-o"]).arg(
            "jsonpath={range .items[*]}{range .status.*[*]}{.state.waiting.reason}: {.state.waiting.message} \
             {.lastState.terminated.reason}: {.lastState.terminated.message}{\"\\n\"}{end}{end}",
        );
        let mut commands = vec![events];
        for index in 0..self.upgrade.cluster.nodes.len() {
            let mut logs = self.namespace.kubectl();
            logs.args(["logs", &format!("{}-{index}", self.stateful_set), "--all-containers", "--prefix"]);
            logs.args(["--ignore-errors", "--tail=300", &format!("--since={seconds}s")]);
            commands.push(logs);
        }
        commands.iter_mut().filter_map(|command| output(command).ok()).collect()
    }
}

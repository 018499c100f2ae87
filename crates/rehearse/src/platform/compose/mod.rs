//! A copy of a Compose project on the engine that may also run the project itself.
//!
//! * The page edits a `mirror` of the team's files, and `docker compose config` reads that.
//! * `isolate` turns the result into a project that shares nothing with production. Only that one is started.
//! * `mounts` copies the files that it mounts into a volume.

mod hooks;
mod isolate;
mod mirror;
mod mounts;

use crate::plan::LONE_CONTAINER;
use crate::platform::gateway::Gateway;
use crate::platform::program::output;
use crate::platform::seal::KMS_HOST;
use crate::platform::{Copy, Entrance, SealSubstitute, Upgrade, Workplace};
use isolate::{GATEWAY, Isolated, Isolation, entries};
use mirror::Mirror;
use mounts::Mounts;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use vaultquake_cluster::netns::find_nft;
use vaultquake_docker::engine::{Engine, MadeList, RunnerFiles, made_file};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::put_whole;
use vaultquake_model::rehearsal::platform::{ComposeProject, Platform};
use vaultquake_model::{bail, repository_and_tag, shell_quote};

/// Before it, a network cannot be kept from the addresses of its machine.
const ENGINE_MIN: u32 = 20;
/// It exists while the files of the new version are in use.
const NEW_FILES: &str = "new-files";

/// The projects that a copy is made from.
pub struct Projects {
    pub today: ComposeProject,
    /// That of `--to-files`.
    pub next: Option<ComposeProject>,
}

impl Projects {
    /// Reads the files, and starts nothing.
    ///
    /// # Errors
    /// Why there can be no copy, as a clause.
    pub fn check(&self, upgrade: &Upgrade) -> Result<()> {
        let cluster = &upgrade.cluster;
        upgrade.require_nodes(self.today.services.len())?;
        if self.next.is_none() && (cluster.has_new_files || cluster.has_new_plugins) {
            bail!("--to-files does not name a whole Compose project for the new version");
        }
        if self.next.is_none() && upgrade.from.product != upgrade.to.product {
            bail!("the move needs the Compose project for {} in --to-files", upgrade.to.product);
        }
        if self.next.is_none() && self.today.builds_image && cluster.version_lines.is_none() {
            bail!("no line of your files sets the version of the image that they build");
        }
        output(Command::new("docker").args(["compose", "version"]))
            .map_err(|_| "`docker compose` is not installed")?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let engine = runtime.block_on(Engine::connect()).map_err(|_| "no container engine responds")?;
        let major = engine.info().version.split('.').next().and_then(|number| number.parse::<u32>().ok());
        if engine.is_podman() || major < Some(ENGINE_MIN) {
            bail!("only Docker 20.10 or later can isolate the copy");
        }
        for project in [&self.today].into_iter().chain(&self.next) {
            let isolated =
                Isolation::for_a_check(project).apply(read(&project.files)?, &|path| path.to_owned())?;
            isolated.mounted.keys().try_for_each(|path| mounts::check(path))?;
        }
        Ok(())
    }
}

/// The project as Compose resolves it. It can contain secrets.
fn read(files: &[PathBuf]) -> Result<Value> {
    let mut command = Command::new("docker");
    command.arg("compose");
    for file in files {
        command.arg("-f").arg(std::path::absolute(file)?);
    }
    let json =
        output(command.args(["config", "--format", "json"])).context("`docker compose config` failed")?;
    Ok(serde_json::from_str(&json)?)
}

pub struct ComposeCopy<'w> {
    place: &'w Workplace,
    upgrade: Upgrade,
    projects: Projects,
    mirror: Mirror,
    mounts: Mounts,
    isolation: Isolation,
    /// The state of the files from which the isolated project was last written.
    written_from: Option<(bool, Vec<Vec<u8>>)>,
    /// The ports that each service publishes in production.
    ports: BTreeMap<String, Vec<u64>>,
    /// The folders of the servers that start empty, although production may have prepared them.
    empty_folders: Vec<String>,
    gateways: Vec<Gateway>,
}

impl<'w> ComposeCopy<'w> {
    /// Gets the images, and copies the files. No container of the team's runs yet.
    ///
    /// # Errors
    /// Why there can be no copy, as a clause.
    pub fn create(
        place: &'w Workplace,
        mut upgrade: Upgrade,
        mut projects: Projects,
        seal: Option<SealSubstitute>,
    ) -> Result<Self> {
        let name = place.owner.name("copy");
        let list = MadeList::open(&made_file(&place.folder.private()))?;
        list.about_to_make(&place.owner.run_id, "project", &name)?;
        let mut files = RunnerFiles::default();
        find_nft().iter().try_for_each(|nft| files.add_command("nft", nft))?;
        let image = place.runtime.block_on(async {
            Engine::connect().await?.runner_image(files, &|text| place.say(text)).await
        })?;

        let mut mirror = Mirror::new(place.files.join("mirror"));
        let cluster = &mut upgrade.cluster;
        let edited =
            cluster.version_lines.iter_mut().flat_map(|found| &mut found.lines).map(|(file, _)| file);
        let next = projects.next.iter_mut().flat_map(|next| &mut next.files);
        for file in projects.today.files.iter_mut().chain(next).chain(edited) {
            *file = mirror.copy(file).explain(|error| format!("{}: {error}", file.display()))?;
        }
        cluster.platform = Some(Platform::Compose(projects.today.clone()));

        let labels = place.owner.labels_with_volumes().into_iter().collect();
        let mounts = Mounts::create(&name, &labels, &image)?;
        let isolation = Isolation {
            project: name,
            labels,
            files: mounts.root.clone(),
            gateway_image: image,
            servers: projects.today.services.clone(),
            seal,
        };
        let mut copy = Self {
            place,
            upgrade,
            projects,
            mirror,
            mounts,
            isolation,
            written_from: None,
            ports: BTreeMap::new(),
            empty_folders: Vec::new(),
            gateways: Vec::new(),
        };
        copy.refresh()?;
        copy.get_images()?;
        if let Some(kms) = copy.isolation.seal.as_ref().and_then(|seal| seal.kms) {
            let _runtime = place.runtime.enter();
            let gateway = Gateway::start(copy.foreground(KMS_HOST))?;
            gateway.lead_to(kms);
            copy.gateways.push(gateway);
        }
        Ok(copy)
    }

    fn get_images(&self) -> Result<()> {
        self.place.say("getting the images of your Compose project");
        let pulled =
            output(Command::new("bash").args(["-c", &format!("{}\ndocker compose pull", self.prelude())]));
        pulled.context("one of its images cannot be pulled")?;
        output(self.compose().arg("build")).context("one of its images cannot be built")?;
        let created = output(self.compose().args(["create", "--no-recreate"]));
        created.map(drop).context("its networks and containers cannot be created")
    }

    fn file(&self) -> PathBuf {
        self.place.files.join("compose.json")
    }

    fn compose(&self) -> Command {
        let mut command = Command::new("docker");
        command.args(["compose", "--project-name", &self.isolation.project, "-f"]).arg(self.file());
        command
    }

    fn foreground(&self, service: &str) -> Command {
        let mut command = self.compose();
        command.args(["run", "--rm", "-T", "--no-deps", "--use-aliases", service]);
        command
    }

    /// The file or folder of which a path of the project gets a copy. The files of `--to-files` have no data,
    /// so a store stays where it is, and so does whatever they lack.
    fn original(&self, path: &Path, is_new: bool) -> PathBuf {
        let folder =
            |project: &ComposeProject| project.files[0].parent().map(Path::to_owned).unwrap_or_default();
        let original = self.mirror.original(path);
        let next = if is_new { self.projects.next.as_ref() } else { None };
        let Some(inside) = next.and_then(|next| path.strip_prefix(folder(next)).ok()) else {
            return original;
        };
        let of_today = self.mirror.original(&folder(&self.projects.today).join(inside));
        if original.exists() && !self.mounts.has_store(&of_today) { original } else { of_today }
    }

    /// The operator's own command would do this, if no line of the files has the version.
    fn set_new_tag(&self, project: &mut Value) {
        for name in &self.isolation.servers {
            let Some(service) = project["services"].get_mut(name).filter(|it| it.get("build").is_none())
            else {
                continue;
            };
            let image =
                service["image"].as_str().and_then(|image| image.split('@').next()).unwrap_or_default();
            let (repository, tag) = repository_and_tag(image);
            service["image"] = format!("{repository}:{}", self.upgrade.new_tag(tag)).into();
        }
    }

    fn copy_mounts(&mut self, isolated: &Isolated) -> Result<()> {
        let stores =
            self.upgrade.cluster.nodes.iter().filter_map(|node| {
                isolated.source_of(node.service.as_deref()?, Path::new(node.known_store()?))
            });
        self.mounts.stores.extend(stores);
        let seal = self.isolation.seal.as_ref();
        let has_seal = self.mounts.copy(&isolated.mounted, seal)?;
        if seal.is_some() && !has_seal && !isolated.has_seal && self.written_from.is_none() {
            bail!(
                "the `seal` stanza is in no mounted file and no variable, so the copy cannot get another one"
            );
        }
        Ok(())
    }

    fn with_sidecars(&self, node: &str) -> String {
        let sidecars = self.projects.today.sidecars.iter().filter(|(_, of)| shell_quote(of) == node);
        sidecars.fold(node.to_owned(), |all, (sidecar, _)| format!("{all} {}", shell_quote(sidecar)))
    }

    /// Both schemes, because only a request shows which one the port has.
    fn urls(&self, gateway: &Gateway, service: &str, port: u64) -> Result<[String; 2]> {
        let address = self.place.runtime.block_on(gateway.forward(&format!("{service}:{port}")))?;
        Ok(["https", "http"].map(|scheme| format!("{scheme}://{address}")))
    }
}

impl Copy for ComposeCopy<'_> {
    fn name(&self) -> &'static str {
        "your Compose project"
    }

    fn upgrade(&self) -> &Upgrade {
        &self.upgrade
    }

    fn differences(&self) -> Vec<String> {
        let isolation =
            "The copy had new volumes, copies of its bind mounts, no published ports and no route out.";
        let mut sentences = vec![isolation.to_owned()];
        sentences.extend(self.isolation.seal.iter().map(|seal| seal.description.clone()));
        if self.projects.next.is_none() && self.upgrade.cluster.version_lines.is_none() {
            sentences.push(
                "In place of your own command, the rehearsal changed the tag of the servers' image.".into(),
            );
        }
        sentences
    }

    /// `docker compose pull` would also move a tag `latest` that production runs, so only missing images are
    /// pulled.
    fn prelude(&self) -> String {
        let project = &self.isolation.project;
        let file = shell_quote(&self.file().to_string_lossy());
        format!(
            r#"docker() {{
  set -- "${{@//{LONE_CONTAINER}/{project}-{LONE_CONTAINER}}}"
  [ "$1" = compose ] || {{ command docker "$@"; return; }}
  shift
  while [ "$1" = -f ]; do shift 2; done
  local image copy=(command docker compose --project-name {project} -f {file})
  [ "$1" = pull ] || {{ "${{copy[@]}}" "$@"; return; }}
  for image in $("${{copy[@]}}" config --images | grep -v ^{project}:); do
    command docker image inspect "$image" &>/dev/null || command docker pull --quiet "$image" || return
  done
}}
SET_NEW='touch {NEW_FILES}' SET_OLD='rm -f {NEW_FILES}'"#
        )
    }

    fn refresh(&mut self) -> Result<()> {
        let is_new = self.place.files.join(NEW_FILES).exists();
        let state = Some((is_new, self.mirror.copied.iter().map(fs::read).collect::<Result<_, _>>()?));
        if state == self.written_from {
            return Ok(());
        }
        let next = if is_new { self.projects.next.as_ref() } else { None };
        let mut project = read(&next.unwrap_or(&self.projects.today).files)?;
        if is_new {
            self.set_new_tag(&mut project);
        }
        for (name, service) in entries(&project["services"]) {
            let secrets = entries(&service["environment"]).filter(|(name, _)| isolate::may_be_secret(name));
            secrets
                .filter_map(|(_, value)| value.as_str())
                .for_each(|value| self.place.folder.mask().add(value));
            let ports = service["ports"].as_array().into_iter().flatten();
            self.ports
                .entry(name.clone())
                .or_insert(ports.filter_map(|port| port["target"].as_u64()).collect());
        }
        let isolated = self.isolation.apply(project, &|path| self.original(path, is_new))?;
        self.copy_mounts(&isolated)?;
        self.empty_folders.clone_from(&isolated.empty_folders);
        put_whole(&self.file(), isolated.project.to_string().as_bytes(), 0o600)?;
        self.written_from = state;
        Ok(())
    }

    /// A service that waits for the health of another fails while that one is still sealed.
    fn start(&self, node: &str) -> String {
        format!("within 60 docker compose up -d --no-recreate {}", self.with_sidecars(node))
    }

    fn restart(&self, node: &str) -> String {
        let services = self.with_sidecars(node);
        format!("docker compose stop {services} && docker compose up -d --no-deps --no-recreate {services}")
    }

    /// A service that initialises the cluster may fail now, and others may wait for it.
    fn start_rest(&self) -> String {
        "docker compose up -d --no-recreate ||\n  \
         for service in $(docker compose config --services); do\n    \
         docker compose up -d --no-recreate --no-deps \"$service\"\n  \
         done"
            .to_owned()
    }

    fn entrances(&mut self) -> Result<Vec<Entrance>> {
        let _runtime = self.place.runtime.enter();
        let gateway = Gateway::start(self.foreground(GATEWAY))?;
        let servers = &self.isolation.servers;
        let mut of_nodes: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        for node in &self.upgrade.cluster.nodes {
            let Some(service) = &node.service else { continue };
            let api = node.local_address.as_ref().and_then(|url| url.rsplit(':').next()?.parse().ok());
            // The nodes may listen on different ports, and clients still try all of them.
            of_nodes.entry(0).or_default().extend(self.urls(&gateway, service, api.unwrap_or(8200))?);
            for port in self.ports[service].iter().filter(|port| **port != api.unwrap_or(8200)) {
                of_nodes.entry(*port).or_default().extend(self.urls(&gateway, service, *port)?);
            }
        }
        let name = |port| if port == 0 { "any node".to_owned() } else { format!("port {port} of any node") };
        let of_nodes =
            of_nodes.into_iter().map(|(port, urls)| Entrance { name: name(port), urls, balancer: None });
        let mut entrances: Vec<_> = of_nodes.collect();
        for (service, published) in self.ports.iter().filter(|(name, _)| !servers.contains(name)) {
            let is_hidden_balancer = published.is_empty() && self.balancers().contains(service);
            for port in if is_hidden_balancer { &[8200, 443, 80][..] } else { published } {
                let urls = self.urls(&gateway, service, *port)?.into();
                entrances.push(Entrance {
                    name: format!("{service}:{port}"),
                    urls,
                    balancer: Some(service.clone()),
                });
            }
        }
        self.gateways.push(gateway);
        Ok(entrances)
    }

    fn balancers(&self) -> Vec<String> {
        self.projects.today.separate_balancers().cloned().collect()
    }

    fn hooks(&self, node: &str) -> Value {
        self.hooks_of(node)
    }

    fn empty_folders(&self) -> &[String] {
        &self.empty_folders
    }

    fn has_exited(&self) -> bool {
        let mut list = self.compose();
        list.args(["ps", "--all", "--quiet", "--status=exited", "--status=restarting"])
            .args(&self.isolation.servers);
        output(&mut list).is_ok_and(|containers| !containers.trim().is_empty())
    }

    fn logs(&self, seconds: u64) -> String {
        let since = format!("--since={seconds}s");
        let mut logs = self.compose();
        logs.args(["logs", "--no-color", "--tail=300", &since]).args(&self.isolation.servers);
        let mut lone = Command::new("sh");
        let name = format!("{}-{LONE_CONTAINER}", self.isolation.project);
        lone.args(["-c", "docker logs --tail=300 \"$0\" \"$1\" 2>&1", &since, &name]);
        [logs, lone].iter_mut().filter_map(|command| output(command).ok()).collect()
    }
}

//! The product and the version of a package, a download or an image.

use crate::intake::operation_notes::read_unless;
use crate::intake::operations::{Mode, mode};
use crate::intake::release::{self, Release};
use crate::intake::shell::{Certainty, Command, file_name, has_gap};
use crate::intake::{Fact, Facts, Located, SourceLocation};
use vaultquake_input::client_path::is_in;
use vaultquake_model::Product;

const PACKAGES: [(&str, Product); 5] = [
    ("vault-enterprise", Product::Vault),
    ("vault", Product::Vault),
    ("openbao-hsm", Product::OpenBao),
    ("openbao", Product::OpenBao),
    ("bao", Product::OpenBao),
];

/// What the commands install. If they name several releases, the last is a guess.
pub(crate) fn release(commands: &[Command]) -> Facts {
    let found: Vec<_> = commands.iter().filter_map(|command| Some((installed(command)?, command))).collect();
    let Some((last, command)) = found.iter().max_by_key(|(release, _)| release.version.is_some()) else {
        return Facts::default();
    };
    let is_doubtful = found.iter().all(|(_, command)| command.certainty == Certainty::Doubtful);
    let has_other_product = found.iter().any(|(other, _)| other.product != last.product);
    let has_other_version = found
        .iter()
        .any(|(other, _)| other.version != last.version || other.is_enterprise != last.is_enterprise);
    let mut facts = facts(last, &command.location);
    let reason = "the files do not decide which command installs the server";
    if is_doubtful || has_other_product {
        facts.product = facts.product.made_uncertain(reason);
    }
    if is_doubtful || has_other_version {
        facts.version = facts.version.made_uncertain(reason);
    }
    facts
}

pub(crate) fn of_image(image: &str, location: &SourceLocation) -> Facts {
    release::of_image(image).map(|release| facts(&release, location)).unwrap_or_default()
}

fn facts(release: &Release, location: &SourceLocation) -> Facts {
    let version = |number: String| {
        let floats = number.matches('.').count() < 2;
        read_unless(floats.then_some("that stands for the newest patch release"), number, location)
    };
    Facts {
        product: Fact::Read(release.product, location.clone()),
        version: release.full_version().map(version).unwrap_or_default(),
        names_enterprise: release.is_enterprise,
        ..Facts::default()
    }
}

/// The product whose package, and so whose unit, is installed.
pub(super) fn package(commands: &[Command]) -> Option<Located<Product>> {
    let mut installs = commands
        .iter()
        .filter(|command| installs_packages(command) && command.certainty != Certainty::Doubtful);
    installs.find_map(|command| {
        Some(Located { value: installed(command)?.product, location: command.location.clone() })
    })
}

fn installs_packages(command: &Command) -> bool {
    is_in("apt apt-get yum dnf microdnf zypper apk dpkg rpm", command.program())
        && command.has_any(&["install", "add", "-i", "-ivh", "-Uvh"])
}

fn installed(command: &Command) -> Option<Release> {
    let mut words = command.words.iter().skip(1);
    if installs_packages(command) {
        words.find_map(|word| of_name(file_name(word)))
    } else if matches!(command.program(), "curl" | "wget") {
        let is_archive = |word: &&String| {
            word.contains("://")
                && [".zip", ".tar.gz", ".deb", ".rpm"].iter().any(|suffix| word.ends_with(suffix))
        };
        words.filter(is_archive).find_map(|url| of_name(file_name(url)))
    } else if command.is_remote() && mode(command) == Some(Mode::Server) {
        words
            .filter(|word| word.contains(':') && !word.contains(":/"))
            .find_map(|word| release::of_image(word))
    } else {
        None
    }
}

/// From a name such as `vault`, `vault=1.21.4-1` or `bao_2.6.2_linux_amd64.deb`.
fn of_name(name: &str) -> Option<Release> {
    PACKAGES.into_iter().find_map(|(package, product)| {
        let rest = name.strip_prefix(package)?;
        let version = if rest.is_empty() { rest } else { rest.strip_prefix(['=', '-', '_'])? };
        if version.starts_with(char::is_alphabetic) {
            return None;
        }
        let number = version.split(['_', '-']).next().filter(|number| !has_gap(number));
        Some(Release::of_package(product, package, &number.unwrap_or_default().replace("%2B", "+")))
    })
}

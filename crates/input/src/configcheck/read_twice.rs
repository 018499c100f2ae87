//! Whether the `-config` arguments of a server lead to one listener twice. The server then binds its address
//! twice, and ends with "address already in use".

use crate::configcheck::rules::Address;
use crate::configcheck::stanza::Config;
use crate::configcheck::{Release, Surroundings};
use crate::{ConfigFile, Hcl};
use std::path::{Path, PathBuf};
use vaultquake_model::Product;

/// The line of a TCP listener in this file, if the server reads the file more than once. `file` and
/// `arguments` must be relative to the same folder.
pub fn listener_read_twice(
    product: Product,
    arguments: &[PathBuf],
    file: &Path,
    text: &str,
) -> Option<usize> {
    if !is_read_twice(product, arguments, file) {
        return None;
    }
    let files = [ConfigFile { path: file.to_owned(), hcl: Hcl::parse(text).ok()? }];
    let release = Release::newest(product);
    let config = Config::new(&files, &release, Surroundings::default());
    let mut listeners = config.all("listener").filter(|listener| listener.is("tcp"));
    // With the port 0, each copy gets a free port.
    let fixed = listeners.find(|it| Address::of_listener(it).is_none_or(|address| address.port != Some(0)));
    fixed.map(|listener| listener.at.line)
}

fn is_read_twice(product: Product, arguments: &[PathBuf], file: &Path) -> bool {
    let is_read_in_folder = file.extension().is_some_and(|ending| ending == "hcl" || ending == "json");
    let by_name = arguments.iter().filter(|path| *path == file).count();
    let by_folder = arguments.iter().filter(|path| is_read_in_folder && file.parent() == Some(path)).count();
    match product {
        // OpenBao skips a named file that it also finds in a folder.
        Product::OpenBao if by_folder > 0 => by_folder > 1,
        Product::OpenBao | Product::Vault => by_name + by_folder > 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LISTENER: &str = "ui = true\nlistener \"tcp\" { address = \"0.0.0.0:8200\" }";

    /// Vault 1.21.4 and 2.0.1, and OpenBao 2.7.2, were started with each of these arguments.
    #[test]
    fn only_openbao_skips_a_file_that_is_in_a_named_folder() {
        for (arguments, expected) in [
            ("c", [None, None]),
            ("c c/a.hcl", [Some(2), None]),
            ("c/a.hcl c", [Some(2), None]),
            ("c c/", [Some(2), Some(2)]),
            ("c/a.hcl c/a.hcl", [Some(2), Some(2)]),
        ] {
            let paths: Vec<_> = arguments.split(' ').map(PathBuf::from).collect();
            let found = [Product::Vault, Product::OpenBao]
                .map(|product| listener_read_twice(product, &paths, Path::new("c/a.hcl"), LISTENER));
            assert_eq!(found, expected, "{arguments}");
        }
    }

    #[test]
    fn a_file_that_no_folder_gives_or_that_binds_no_fixed_port_does_no_harm() {
        for (file, text) in
            [("c/a.conf", LISTENER), ("c/a.hcl", "ui = true"), ("c/a.hcl", &LISTENER.replace("8200", "0"))]
        {
            let paths = ["c", file].map(PathBuf::from);
            assert_eq!(listener_read_twice(Product::Vault, &paths, Path::new(file), text), None, "{text}");
        }
    }
}

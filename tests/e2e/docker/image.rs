//! Checks the images that Vaultquake builds, with other tools than its own.

use super::fixture::{Theirs, block_on, client, image, owner, source};
use bollard::query_parameters::{CreateImageOptions, RemoveImageOptions};
use futures_util::TryStreamExt;
use std::time::Instant;
use vaultquake_client::{Client, Endpoint};
use vaultquake_cluster::server::{Product, ServerBinary, read_version};
use vaultquake_docker::engine::{Engine, ImageSource};
use vaultquake_test_support::Unmet;

pub fn has_the_same_id_whenever_it_is_made(binary: &ServerBinary) {
    block_on(async {
        let engine = Engine::connect().await.unwrap();
        // A separate name, because other tests may be using the real image.
        let source = ImageSource { product: format!("test-{}", std::process::id()), ..source(binary) };
        let mut ids = Vec::new();
        for _ in 0..2 {
            let began = Instant::now();
            let made = engine.build_image(&source, &mut |_| {}).await.unwrap();
            eprintln!("made {} in {:.1} s", made.name, began.elapsed().as_secs_f64());
            assert!(made.is_new);
            let again = engine.build_image(&source, &mut |_| panic!("nothing to do")).await.unwrap();
            assert!(!again.is_new && again.id == made.id);
            client().remove_image(&made.name, None::<RemoveImageOptions>, None).await.unwrap();
            ids.push(made.id);
        }
        assert_eq!(ids[0], ids[1]);
    });
}

pub fn starts_a_server_that_answers(binary: &ServerBinary) {
    block_on(async {
        let theirs = Theirs::start(&image(binary).await, &["--publish", "127.0.0.1::8200"]);
        let endpoint = Endpoint::new(&format!("http://{}", theirs.address()), None).unwrap();
        let health = Client::new(&endpoint).unwrap().get("sys/health").await.unwrap();
        assert_eq!(health.body["version"], binary.version.as_str());
    });
}

pub fn says_by_name_which_server_it_holds(binary: &ServerBinary) {
    block_on(async {
        let made = image(binary).await;
        let engine = Engine::connect().await.unwrap();
        let named = engine.named_image(&made.name, &mut |_| panic!("it is here")).await.unwrap();
        assert_eq!(named.id, made.id);
        let directory = tempfile::tempdir().unwrap();
        let owner = owner(directory.path().to_owned());
        let program = binary.product.binary();
        let output = engine.ask_image(&owner, &named, program, "version").await.unwrap().unwrap();
        assert_eq!(read_version(&output), Some((binary.product, binary.version.clone())), "{output}");
        assert_eq!(engine.ask_image(&owner, &named, "not-there", "version").await.unwrap(), None);
        assert_eq!(super::fixture::of_run(&owner.run_id).await, [""; 0]);
    });
}

/// Prints `Vault v1.21.1 (0)` and ends: the smallest program for an image.
const VAULT: &[u8] = b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0\x02\0\x3e\0\x01\0\0\0\x78\0\x40\0\0\0\0\0\
    \x40\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x40\0\x38\0\x01\0\0\0\0\0\0\0\
    \x01\0\0\0\x05\0\0\0\0\0\0\0\0\0\0\0\0\0\x40\0\0\0\0\0\0\0\x40\0\0\0\0\0\
    \xab\0\0\0\0\0\0\0\xab\0\0\0\0\0\0\0\0\x10\0\0\0\0\0\0\
    \xb8\x01\0\0\0\xbf\x01\0\0\0\x48\x8d\x35\x10\0\0\0\xba\x12\0\0\0\x0f\x05\xb8\x3c\0\0\0\x31\xff\x0f\x05\
    Vault v1.21.1 (0)\n";

pub fn x86_64() -> Result<(), Unmet> {
    let reason = "its program is made for x86-64";
    if cfg!(target_arch = "x86_64") { Ok(()) } else { Err(Unmet::Missing(reason.to_owned())) }
}

/// Like the program in Vault's own images since 2.0.1. The kernel refuses to execute it in a container that
/// may not lock memory.
pub fn starts_a_program_marked_to_lock_memory(_: &ServerBinary) {
    let mark = [0x0200_0001_u32, 1 << 14, 0, 0, 0].map(u32::to_le_bytes).concat();
    let mut archive = tar::Builder::new(Vec::new());
    archive.append_pax_extensions([("SCHILY.xattr.security.capability", mark.as_slice())]).unwrap();
    let mut header = tar::Header::new_ustar();
    header.set_mode(0o755);
    header.set_size(VAULT.len() as u64);
    archive.append_data(&mut header, "bin/vault", VAULT).unwrap();
    let archive = archive.into_inner().unwrap();
    block_on(async {
        let name = format!("vaultquake-test/marked:{}", std::process::id());
        let options = CreateImageOptions {
            from_src: Some("-".to_owned()),
            repo: Some(name.clone()),
            ..CreateImageOptions::default()
        };
        let imported = client().create_image(Some(options), Some(bollard::body_full(archive.into())), None);
        imported.try_collect::<Vec<_>>().await.unwrap();
        let engine = Engine::connect().await.unwrap();
        let named = engine.named_image(&name, &mut |_| panic!("it is here")).await.unwrap();
        let directory = tempfile::tempdir().unwrap();
        let owner = owner(directory.path().to_owned());
        let mut outputs = Vec::new();
        for product in Product::ALL {
            outputs.push(engine.ask_image(&owner, &named, product.binary(), "version").await);
        }
        client().remove_image(&name, None::<RemoveImageOptions>, None).await.unwrap();
        let [bao, vault] = outputs.try_into().unwrap();
        assert_eq!(bao.unwrap(), None);
        let vault = vault.unwrap().unwrap();
        assert_eq!(read_version(&vault), Some((Product::Vault, "1.21.1".to_owned())), "{vault}");
    });
}

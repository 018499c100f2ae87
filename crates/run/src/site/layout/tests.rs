//! Which host gets which name.

use super::*;

fn config(id: &str, api: &str, cluster: &str, peers: &str) -> String {
    let join = |peer| format!("  retry_join {{ leader_api_addr = \"https://{peer}:8200\" }}\n");
    format!(
        "api_addr = \"https://{api}:8200\"\ncluster_addr = \"https://{cluster}:8201\"\n\
         storage \"raft\" {{\n  path = \"/opt/vault\"\n  node_id = \"{id}\"\n{}}}\n",
        peers.split_whitespace().map(join).collect::<String>()
    )
}

fn layout(texts: &[String]) -> Layout {
    let host = |text: &String| NodeHost {
        config: vec![ConfigFile { path: "vault.hcl".into(), text: text.clone() }],
        ..NodeHost::default()
    };
    Layout::new(&texts.iter().map(host).collect::<Vec<_>>(), 3, |host| &host.config).unwrap()
}

fn names(layout: &Layout) -> String {
    let hosts = layout.nodes.iter().map(|node| &node.names).chain([&layout.shared]);
    hosts.map(|names| names.join(" ")).collect::<Vec<_>>().join("|")
}

fn is_certain(layout: &Layout) -> bool {
    !layout.assumptions.iter().any(|assumption| assumption.can_change_result)
}

#[test]
fn one_file_gives_three_hosts() {
    for (api, cluster, peers, expected) in [
        ("a.test", "a.test", "a.test b.test c.test", "a.test|b.test|c.test|"),
        ("a.test", "a.test", "b.test c.test", "a.test|b.test|c.test|"),
        ("b.test", "b.test", "a.test b.test c.test", "b.test|a.test|c.test|"),
        ("secrets.test", "v09.test", "", "v09.test|v10.test|v11.test|secrets.test"),
        ("v1", "10.0.0.1", "v1 v2 v3", "10.0.0.1 v1|10.0.0.2 v2|10.0.0.3 v3|"),
        ("[fd00::1]", "[fd00::1]", "", "fd00::1|fd00::2|fd00::3|"),
        ("vault", "vault", "", "vault|vault-2|vault-3|"),
    ] {
        let layout = layout(&[config("first", api, cluster, peers)]);
        assert_eq!(names(&layout), expected);
        assert!(is_certain(&layout), "{expected}");
        for node in &layout.nodes {
            assert_eq!(node.config.bound_names(), node.names[..1]);
            assert_eq!(node.config.texts("path"), ["/opt/vault"]);
        }
        assert_eq!(layout.nodes[2].config.node_id().unwrap(), "first-3");
    }
}

fn with_first(api: &str, cluster: &str) -> Layout {
    let peers = "v1.test v2.test v3.test";
    let other = |id| config(id, &format!("{id}.test"), &format!("{id}.test"), peers);
    layout(&[config("v1", api, cluster, peers), other("v2"), other("v3")])
}

#[test]
fn a_node_does_not_get_the_name_of_another_one() {
    for (api, cluster) in [("v1.test", "v2.test"), ("v2.test", "v1.test"), ("v2.test", "v2.test")] {
        let layout = with_first(api, cluster);
        assert_eq!(names(&layout), "v1.test|v2.test|v3.test|");
        assert_eq!(layout.nodes[0].config.bound_names(), [cluster], "the mistake stays");
    }
}

#[test]
fn a_name_that_may_be_misspelt_decides_nothing() {
    assert!(is_certain(&with_first("v1.test", "v1.test")));
    for (api, cluster) in [("v1.test", "v1.tset"), ("v1.test", "w1.test"), ("w1.test", "w1.test")] {
        assert!(!is_certain(&with_first(api, cluster)), "{api} {cluster}");
    }
}

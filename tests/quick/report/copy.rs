//! The report about an upgrade of one particular cluster: how it looks, and that nothing in it formats or
//! mentions.

use vaultquake_model::rehearsal::testing::{client_facts, copy_facts, lost_access, moved_copy};
use vaultquake_rehearse::report;
use vaultquake_rehearse::verdict;

#[test]
fn the_upgrade_reports_look_as_reviewed() {
    let go = verdict::judge(&copy_facts(), false);
    insta::assert_snapshot!("copy-go.terminal", report::copy_terminal(&go, false));
    let no_go = verdict::judge(&moved_copy(), false);
    insta::assert_snapshot!("copy-no-go.terminal", report::copy_terminal(&no_go, false));
    insta::assert_snapshot!("copy-no-go.markdown", report::copy_markdown(&no_go));
    let hidden = verdict::judge(&moved_copy(), true);
    insta::assert_snapshot!("copy-hidden.markdown", report::copy_markdown(&hidden));
}

#[test]
fn the_report_begins_with_the_clients() {
    let no_go = verdict::judge_rehearsal(&copy_facts(), &client_facts(vec![lost_access()]), &[], false);
    insta::assert_snapshot!("clients-no-go.markdown", report::rehearsal_markdown(&no_go));
    let mut hostile = lost_access();
    hostile.path = "<b>@everyone</b>".into();
    let upgrade = verdict::judge_rehearsal(&copy_facts(), &client_facts(vec![hostile]), &[], false);
    assert!(
        !report::rehearsal_html(&upgrade).contains("<b>")
            && !report::rehearsal_markdown(&upgrade).contains("@everyone")
    );
}

#[test]
fn the_page_has_every_section_and_no_script() {
    let no_go = verdict::judge(&moved_copy(), false);
    let page = report::copy_html(&no_go).replace("&#x2f;", "/");
    for part in
        ["NO-GO", "Why not", "Not tested", "Downgrade", "Step by step", "cloud/aws", "secret/shop/017"]
    {
        assert!(page.contains(part), "{part}");
    }
    assert!(!page.contains("<script") && !page.contains("could not be rendered"));
}

#[test]
fn text_of_a_server_cannot_format_anything() {
    let mut facts = moved_copy();
    for resource in facts.after.iter_mut().flat_map(|after| &mut after.things) {
        resource.plugin = "<b>@everyone</b>".into();
    }
    let upgrade = verdict::judge(&facts, false);
    assert!(!report::copy_html(&upgrade).contains("<b>"));
    let markdown = report::copy_markdown(&upgrade);
    assert!(!markdown.contains("<b>") && !markdown.contains("@everyone"));
}

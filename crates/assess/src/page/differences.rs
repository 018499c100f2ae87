//! What differs between the user's files and what ran.

use crate::assessment::Difference;
use vaultquake_model::{Verdict, counted};
use vaultquake_report::document::ParagraphKind::{Normal, Small};
use vaultquake_report::document::SectionKind::{Folded, Main};
use vaultquake_report::document::Style::QuietBadge;
use vaultquake_report::document::{Block, Format, Text, group, with_code};

const TITLE: &str = "What differs from your files";

pub fn section(differences: &[Difference], format: Format) -> Option<Block> {
    let decisive = differences.iter().filter(|difference| difference.can_change_result).count();
    let summary = format!(
        "The drills differ from your deployment in {}, of which {} can change a result.",
        counted(differences.len() as u64, "way"),
        if decisive == 0 { "none".to_owned() } else { decisive.to_string() }
    );
    if differences.is_empty() {
        return None;
    }
    Some(match format {
        Format::Terminal => group![Block::Gap, Normal.text(summary + " The page lists them.")],
        Format::Markdown if decisive == 0 => Folded.titled(TITLE, entries(differences)),
        _ => Main.titled(TITLE, group![Normal.text(summary), entries(differences)]),
    })
}

pub fn entries<'d>(differences: impl IntoIterator<Item = &'d Difference>) -> Block {
    let entry = |difference: &Difference| {
        let mark = QuietBadge(Verdict::Inconclusive).text(if difference.is_open() {
            "can change a result"
        } else {
            ""
        });
        let details = Text::from(difference.location()).between("In ", ". ")
            + with_code(&format!("Not tested: {}.", difference.untested), Format::Html)
            + Text::from(difference.accepted.clone().unwrap_or_default()).between(" You accept this: ", "");
        (mark.between("", " ") + with_code(&difference.done, Format::Html), Small.text(details))
    };
    Block::List(differences.into_iter().map(entry).collect())
}

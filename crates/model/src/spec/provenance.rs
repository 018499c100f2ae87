//! Which parts of a tested cluster were the user's, and what stood in for the others.

use serde::{Deserialize, Serialize};

/// It quotes no secret.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Provenance {
    /// The name of the cluster.
    pub name: String,
    /// Noun phrases, such as `5 voters (prod.yaml)`.
    pub yours: Vec<String>,
    /// Noun phrases, such as `a local KMS for your awskms seal`.
    pub stand_ins: Vec<String>,
    /// For each part on which two sources disagree, a clause that says which won.
    pub overruled: Vec<String>,
}

impl Provenance {
    /// The label and the text of each line that plans and results show.
    pub fn lines(&self) -> Vec<(&'static str, String)> {
        let lines = [
            ("Twin of", self.name.clone()),
            ("Yours", self.yours.join("; ")),
            ("Stand-ins", self.stand_ins.join("; ")),
            ("Overruled", self.overruled.join("; ")),
        ];
        lines.into_iter().filter(|(_, text)| !text.is_empty()).collect()
    }
}

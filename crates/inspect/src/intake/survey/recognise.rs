//! Decides by its content what a file is.

use super::content::Content;
use super::observations::Observation;
use crate::intake::location::Location;
use crate::intake::{Balancer, Client, PromisesFile, Source, balancer, client, rules, stated};
use std::path::PathBuf;
use vaultquake_input::InputError;

pub struct File {
    pub path: PathBuf,
    pub location: Location,
    pub kind: DetectedKind,
    pub observation: Option<Observation>,
}

pub enum DetectedKind {
    Snapshot,
    AuditLog,
    Keys,
    Promises(Box<PromisesFile>),
    Balancer(Box<Balancer>),
    Client(Box<Client>),
    Rules(Source),
    /// It may hold a server's configuration, variables, or something about operations.
    Text {
        source: Source,
        has_byte_order_mark: bool,
    },
    /// The text gives the cause and a way out.
    Unusable(String),
    Other,
}

impl File {
    /// # Errors
    /// It is a file of promises with an error. Without its promises, a verdict would be about something else.
    pub fn recognise(
        path: PathBuf,
        location: Location,
        content: Content,
        is_named: bool,
    ) -> Result<Self, InputError> {
        let observation = match &content {
            Content::Text { source, .. } => Observation::of(&path, &source.text),
            Content::TooLarge(text, _) => Observation::of(&path, text),
            // Most programs that name the server are its clients.
            Content::Program(text) => {
                Observation::of(&path, text).filter(|seen| matches!(seen, Observation::Foreign(_)))
            }
            _ => None,
        };
        let kind = match content {
            Content::Snapshot => DetectedKind::Snapshot,
            Content::AuditLog => DetectedKind::AuditLog,
            Content::Keys => DetectedKind::Keys,
            Content::Unreadable(reason) => DetectedKind::Unusable(reason),
            Content::TooLarge(_, limit) if observation.is_some() => DetectedKind::Unusable(format!(
                "it is larger than {limit} MiB; give only the part about the server"
            )),
            Content::TooLarge(..) | Content::Program(_) | Content::Other => DetectedKind::Other,
            Content::Text { source, .. } if stated::is_meant(&path, &source.text, is_named) => {
                DetectedKind::Promises(Box::new(stated::from_text(&path, &source.text)?))
            }
            Content::Text { source, has_byte_order_mark } => of_text(source, has_byte_order_mark),
        };
        Ok(Self { path, location, kind, observation })
    }

    /// Its text, unless that is only of use as what it was recognised as.
    pub fn source(&self) -> Option<&Source> {
        if let DetectedKind::Text { source, .. } = &self.kind { Some(source) } else { None }
    }

    pub fn is_foreign(&self) -> bool {
        matches!(self.observation, Some(Observation::Foreign(_)))
    }

    pub fn promises(&self) -> Option<&PromisesFile> {
        if let DetectedKind::Promises(file) = &self.kind { Some(file) } else { None }
    }
}

pub fn of_text(source: Source, has_byte_order_mark: bool) -> DetectedKind {
    let unusable = |reason: vaultquake_model::error::Error| DetectedKind::Unusable(reason.to_string());
    if rules::is_rule_file(&source) {
        DetectedKind::Rules(source)
    } else if let Some(read) = balancer::recognise(&source) {
        read.map_or_else(unusable, |balancer| DetectedKind::Balancer(Box::new(balancer)))
    } else if let Some(read) = client::recognise(&source) {
        read.map_or_else(unusable, |client| DetectedKind::Client(Box::new(client)))
    } else {
        DetectedKind::Text { source, has_byte_order_mark }
    }
}

//! Decides by its content what a file is.

use super::content::Content;
use super::sightings::Sighting;
use crate::location::Location;
use crate::{Balancer, Client, PromisesFile, Source, balancer, client, rules, stated};
use std::path::PathBuf;
use vaultquake_input::InputError;

pub struct File {
    pub path: PathBuf,
    pub location: Location,
    pub kind: Kind,
    pub sighting: Option<Sighting>,
}

pub enum Kind {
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
    pub fn recognise(path: PathBuf, location: Location, content: Content) -> Result<Self, InputError> {
        let sighting = match &content {
            Content::Text { source, .. } => Sighting::of(&path, &source.text),
            Content::TooLarge(text, _) => Sighting::of(&path, text),
            // Most programs that name the server are its clients.
            Content::Program(text) => {
                Sighting::of(&path, text).filter(|seen| matches!(seen, Sighting::Foreign(_)))
            }
            _ => None,
        };
        let kind = match content {
            Content::Snapshot => Kind::Snapshot,
            Content::AuditLog => Kind::AuditLog,
            Content::Keys => Kind::Keys,
            Content::Unreadable(why) => Kind::Unusable(why),
            Content::TooLarge(_, limit) if sighting.is_some() => {
                Kind::Unusable(format!("it is larger than {limit} MiB; give only the part about the server"))
            }
            Content::TooLarge(..) | Content::Program(_) | Content::Other => Kind::Other,
            Content::Text { source, .. } if stated::is_promises_file(&path, &source.text) => {
                Kind::Promises(Box::new(stated::from_text(&path, &source.text)?))
            }
            Content::Text { source, has_byte_order_mark } => of_text(source, has_byte_order_mark),
        };
        Ok(Self { path, location, kind, sighting })
    }

    /// Its text, unless that is only of use as what it was recognised as.
    pub fn source(&self) -> Option<&Source> {
        if let Kind::Text { source, .. } = &self.kind { Some(source) } else { None }
    }

    pub fn is_foreign(&self) -> bool {
        matches!(self.sighting, Some(Sighting::Foreign(_)))
    }

    pub fn promises(&self) -> Option<&PromisesFile> {
        if let Kind::Promises(file) = &self.kind { Some(file) } else { None }
    }
}

pub fn of_text(source: Source, has_byte_order_mark: bool) -> Kind {
    let unusable = |why: vaultquake_model::error::Error| Kind::Unusable(why.to_string());
    if rules::is_rule_file(&source) {
        Kind::Rules(source)
    } else if let Some(read) = balancer::recognise(&source) {
        read.map_or_else(unusable, |balancer| Kind::Balancer(Box::new(balancer)))
    } else if let Some(read) = client::recognise(&source) {
        read.map_or_else(unusable, |client| Kind::Client(Box::new(client)))
    } else {
        Kind::Text { source, has_byte_order_mark }
    }
}

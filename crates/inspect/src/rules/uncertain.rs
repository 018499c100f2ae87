//! A detail that may rest on a guess.

use std::cell::RefCell;

/// Its value cannot be had without noting the guess.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Uncertain<T> {
    value: T,
    guess: Option<String>,
}

impl<T> Uncertain<T> {
    /// `guess` is a clause that can follow "if", such as `the backups go to this bucket`.
    pub fn new(value: T, guess: Option<&str>) -> Self {
        Self { value, guess: guess.map(str::to_owned) }
    }

    pub fn mark_uncertain(&mut self, guess: &str) {
        self.guess.get_or_insert_with(|| guess.to_owned());
    }

    pub fn is_certain(&self) -> bool {
        self.guess.is_none()
    }

    pub(crate) fn open(&self, guesses: &Guesses) -> &T {
        self.guess.iter().for_each(|guess| guesses.note(guess));
        &self.value
    }
}

#[derive(Default)]
pub(crate) struct Guesses(RefCell<Vec<String>>);

impl Guesses {
    pub fn note(&self, guess: &str) {
        let mut all = self.0.borrow_mut();
        if !all.iter().any(|noted| noted == guess) {
            all.push(guess.to_owned());
        }
    }

    pub fn all(&self) -> Vec<String> {
        self.0.borrow().clone()
    }
}

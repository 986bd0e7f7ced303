//! Teaching material: the lessons and the "Break this lock" game.

pub mod game;
pub mod lesson;

locklab_i18n::translations!();

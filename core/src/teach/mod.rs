//! Teaching material: the main story, the lessons and the "Break this lock" game.

pub mod game;
pub mod lesson;
pub mod story;

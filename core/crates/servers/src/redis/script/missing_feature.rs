//! Reports a script's use of a Lua feature that is not modelled.

use std::cell::OnceCell;
use std::rc::Rc;

use omnilua::{Function, Lua, LuaError, Table, Value, Variadic};

/// Records the first use of a feature that the model lacks, so that `pcall` cannot hide it.
#[derive(Clone, Default)]
pub(super) struct MissingFeature(Rc<OnceCell<String>>);

impl MissingFeature {
    pub(super) fn message(&self) -> Option<String> {
        self.0.get().cloned()
    }

    /// Records `message` and returns it as a Lua error.
    pub(super) fn raise(&self, message: String) -> omnilua::Error {
        LuaError::runtime(format_args!("{}", self.0.get_or_init(|| message))).into()
    }

    /// Creates a function that raises `message`.
    pub(super) fn stub(&self, lua: &Lua, message: String) -> omnilua::Result<Function> {
        let this = self.clone();
        lua.create_function(move |_, _: Variadic<Value>| -> omnilua::Result<Value> { Err(this.raise(message.clone())) })
    }

    /// Creates a table that raises `message` when an absent field is read.
    pub(super) fn table(&self, lua: &Lua, message: String) -> omnilua::Result<Table> {
        let (table, metatable) = (lua.create_table()?, lua.create_table()?);
        metatable.set("__index", self.stub(lua, message)?)?;
        table.set_metatable(Some(&metatable))?;
        Ok(table)
    }
}

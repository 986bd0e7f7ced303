//! Generates the JSON Schema of scenario files from the parser's keys and the built-in locks' parameters.
//!
//! The schema accepts every valid scenario. It checks keys, types and keywords; the parser checks the rest.

use std::collections::BTreeMap;

use locklab_checker::{Amount, METRICS, Metrics, event_names};
use locklab_i18n::{Language, Text, tr};
use locklab_locks::{Parameter, Range};
use serde_json::{Map, Value, json};

use super::key::{FOREVER, Key, NO_BOUND, ValueType};
use super::{KEYS, expect, fault, lock};

/// The draft that TOML editors support best.
const DRAFT: &str = "http://json-schema.org/draft-07/schema#";

/// Numbers with units. The parser checks the units, which have several spellings in each language.
const DURATION_PATTERN: &str = r"^([0-9]+(\.[0-9]+)? ?[^0-9. ]+ ?)+$";

/// Returns the JSON Schema of scenario files as formatted JSON, with descriptions in `language`.
pub fn json_schema(language: Language) -> String {
    let generator = Generator { language };
    let mut schema = generator.table(KEYS);
    schema["$schema"] = DRAFT.into();
    schema["title"] = tr!("Locklab scenario").in_language(language).into();
    schema["definitions"] = json!({ "expectation": generator.table(expect::KEYS) });
    // The order must not depend on whether another crate enables the `preserve_order` feature of `serde_json`.
    schema.sort_all_objects();
    format!("{schema:#}\n")
}

struct Generator {
    language: Language,
}

impl Generator {
    fn value(&self, value: &ValueType) -> Value {
        match value {
            ValueType::Boolean => json!({ "type": "boolean" }),
            ValueType::Integer(range) => integer(*range.start(), *range.end()),
            ValueType::IntegerOrNone(range) => {
                json!({ "anyOf": [integer(*range.start(), *range.end()), { "const": NO_BOUND }] })
            }
            ValueType::String => json!({ "type": "string" }),
            ValueType::StringLike(examples) => json!({ "type": "string", "examples": examples }),
            ValueType::Keyword(keywords) => json!({ "enum": keywords() }),
            ValueType::Duration => duration(),
            ValueType::DurationOrForever => json!({ "anyOf": [duration(), { "const": FOREVER }] }),
            ValueType::Text => text(),
            ValueType::Event => event(),
            ValueType::Array(item) => array(self.value(item)),
            ValueType::OneOrMore(item) => json!({ "anyOf": [array(self.value(item)), self.value(item)] }),
            ValueType::Table(keys) => self.table(keys),
            ValueType::Map(item) => json!({ "type": "object", "additionalProperties": self.value(item) }),
            ValueType::Lock => self.lock(),
            ValueType::Fault => self.fault(),
            ValueType::Expect => self.expect(),
            ValueType::Metrics => self.metrics(),
        }
    }

    fn table(&self, keys: &[Key]) -> Value {
        let mut table = object(self.properties(keys));
        table["required"] = required(keys).into();
        table
    }

    fn properties(&self, keys: &[Key]) -> Map<String, Value> {
        let property = |key: &Key| (key.name.to_owned(), self.described(self.value(&key.value), &(key.description)()));
        keys.iter().map(property).collect()
    }

    /// Accepts the parameters of every lock, because a scenario can run with several. A custom lock can have any name
    /// and declare its own parameters.
    fn lock(&self) -> Value {
        let mut properties = self.properties(lock::KEYS);
        properties.extend(self.lock_parameters());
        let specs = locklab_locks::all_specs().iter();
        let suggestions = specs.clone().map(|spec| self.described(json!({ "const": spec.name }), &spec.summary));
        properties["kind"]["anyOf"] = suggestions.chain([json!({ "type": "string" })]).collect();
        let names: Vec<&str> = specs.flat_map(|spec| [&[&*spec.name], spec.aliases].concat()).collect();
        let mut keys: Vec<&String> = properties.keys().collect();
        keys.sort();
        // Without a `definition`, the table is limited to the built-in locks and their parameters.
        json!({
            "type": "object",
            "properties": properties,
            "required": required(lock::KEYS),
            "if": { "not": { "required": ["definition"] } },
            "then": { "properties": { "kind": { "enum": names } }, "propertyNames": { "enum": keys } },
        })
    }

    /// Returns the schema of each lock-specific parameter. Locks that give a parameter the same range and summary form
    /// a group, which shares one paragraph of the description.
    fn lock_parameters(&self) -> Map<String, Value> {
        let mut declarations: BTreeMap<&str, Vec<(&Parameter, Vec<&str>)>> = BTreeMap::new();
        for spec in locklab_locks::all_specs() {
            for parameter in &spec.parameters {
                let groups = declarations.entry(&parameter.name).or_default();
                let is_alike = |other: &Parameter| other.range == parameter.range && other.summary == parameter.summary;
                match groups.iter_mut().find(|(other, _)| is_alike(other)) {
                    Some((_, locks)) => locks.push(&spec.name),
                    None => groups.push((parameter, vec![&spec.name])),
                }
            }
        }
        declarations.into_iter().map(|(name, groups)| (name.to_owned(), self.lock_parameter(&groups))).collect()
    }

    fn lock_parameter(&self, groups: &[(&Parameter, Vec<&str>)]) -> Value {
        let mut ranges: Vec<Value> = groups.iter().map(|(parameter, _)| range(&parameter.range)).collect();
        ranges.dedup();
        let paragraph = |(parameter, locks): &(&Parameter, Vec<&str>)| {
            let (locks, summary) = (Text::list(locks), &parameter.summary);
            tr!("{locks}: {summary}", locks, summary).in_language(self.language).to_owned()
        };
        let paragraphs: Vec<String> = groups.iter().map(paragraph).collect();
        json!({ "anyOf": ranges, "description": paragraphs.join("\n\n") })
    }

    /// Lists all keys as properties, so that editors complete them. Each type of fault then limits its table's keys.
    fn fault(&self) -> Value {
        let mut properties = Map::new();
        let mut dependencies = Map::new();
        let mut types = Vec::new();
        for syntax in fault::SYNTAXES {
            let (name, options) = (syntax.fault.key(), syntax.options);
            let keys = syntax.key_names();
            properties.insert(name.to_owned(), self.described(self.value(&syntax.target), &syntax.fault.description()));
            let mut rules = json!({ "propertyNames": { "enum": keys }, "required": required(options) });
            let mut selector = json!({ "required": [name] });
            for (key, option) in self.properties(options) {
                // An option with the name of a type has its values only beside its own type.
                match fault::fault_keys().any(|own| own == key) {
                    true => rules["properties"][key] = option,
                    false => _ = properties.insert(key, option),
                }
            }
            if let Some(other) = syntax.shares_key_with() {
                selector["not"] = json!({ "required": [other.fault.key()] });
                rules = json!({ "anyOf": [selector["not"], rules] });
            }
            dependencies.insert(name.to_owned(), rules);
            types.push(selector);
        }
        properties.extend(self.properties(&[fault::AT]));
        let mut table = object(properties);
        table["required"] = required(&[fault::AT]).into();
        table["dependencies"] = dependencies.into();
        table["anyOf"] = types.into();
        table
    }

    /// Accepts the keys of an expectation directly in `[expect]`, and an expectation under any other key, a lock name.
    fn expect(&self) -> Value {
        let expectation = json!({ "$ref": "#/definitions/expectation" });
        let reference = |key: &Key| json!({ "$ref": format!("#/definitions/expectation/properties/{}", key.name) });
        let keys = expect::KEYS.iter().map(|key| (key.name.to_owned(), reference(key)));
        let locks = locklab_locks::all_specs().iter().map(|spec| (spec.name.to_string(), expectation.clone()));
        let properties: Map<String, Value> = keys.chain(locks).collect();
        json!({ "type": "object", "properties": properties, "additionalProperties": expectation })
    }

    fn metrics(&self) -> Value {
        let properties = METRICS.iter().filter_map(|metric| {
            let schema = match Metrics::default().by_name(metric.name).ok()? {
                Amount::Span(_) => duration(),
                Amount::Count(_) => integer(0, i64::MAX),
                Amount::Intervals(_) => intervals(),
                Amount::Ratio(_) => json!({ "type": "number", "minimum": 0 }),
            };
            Some((metric.name.to_owned(), self.described(schema, &metric.description())))
        });
        object(properties.collect())
    }

    fn described(&self, mut schema: Value, description: &Text) -> Value {
        schema["description"] = description.in_language(self.language).into();
        schema
    }
}

fn required(keys: &[Key]) -> Vec<&'static str> {
    keys.iter().filter(|key| key.is_required).map(|key| key.name).collect()
}

fn range(range: &Range) -> Value {
    match range {
        Range::Bool => json!({ "type": "boolean" }),
        Range::Integer { min, max } => integer(*min, *max),
        Range::Span { .. } => duration(),
        Range::Keyword(keywords) => json!({ "enum": keywords }),
    }
}

/// Omits the limits of `i64`, which editors written in JavaScript cannot represent.
fn integer(min: i64, max: i64) -> Value {
    let mut schema = json!({ "type": "integer" });
    if min != i64::MIN {
        schema["minimum"] = min.into();
    }
    if max != i64::MAX {
        schema["maximum"] = max.into();
    }
    schema
}

fn duration() -> Value {
    json!({ "type": "string", "pattern": DURATION_PATTERN })
}

fn text() -> Value {
    let string = json!({ "type": "string" });
    let translations = json!({
        "type": "object",
        "properties": { "en": string, "zh": string },
        "required": ["en", "zh"],
        "additionalProperties": false,
    });
    json!({ "anyOf": [string, translations] })
}

fn event() -> Value {
    let names: Vec<&str> = event_names().map(|(name, _)| name).collect();
    json!({ "type": "string", "pattern": format!(r"^[^.]+\.({})$", names.join("|")) })
}

/// Accepts an array of intervals, or a single one.
fn intervals() -> Value {
    let interval = json!({ "type": "array", "items": { "type": "string" }, "minItems": 2, "maxItems": 2 });
    json!({ "anyOf": [array(interval.clone()), interval] })
}

fn array(item: Value) -> Value {
    json!({ "type": "array", "items": item })
}

fn object(properties: Map<String, Value>) -> Value {
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

//! The JSON of the protocol. The crate has its own reader and writer, so that it builds without a registry.

use crate::byte_keys::with_raw_bytes;
use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::ops::Index;

/// An argument or result of an operation.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Value {
    #[default]
    Null,
    Bool(bool),
    Number(f64),
    Text(String),
    Bytes(Vec<u8>),
    List(Vec<Value>),
    Object(BTreeMap<String, Value>),
}

macro_rules! object {
    ($($name:literal: $value:expr),* $(,)?) => {
        $crate::Value::Object([$(($name.to_string(), $crate::Value::from($value))),*].into())
    };
}
pub(crate) use object;

/// For a value of another kind, each accessor returns an empty result or 0.
impl Value {
    pub fn text(&self) -> &str {
        match self {
            Self::Text(text) => text,
            _ => "",
        }
    }

    /// Also those of a text.
    pub fn bytes(&self) -> &[u8] {
        match self {
            Self::Bytes(bytes) => bytes,
            other => other.text().as_bytes(),
        }
    }

    pub fn int(&self) -> i64 {
        match self {
            Self::Number(number) => *number as i64,
            _ => 0,
        }
    }

    pub fn items(&self) -> &[Value] {
        match self {
            Self::List(items) => items,
            _ => &[],
        }
    }

    pub(crate) fn at(&self, index: usize) -> &Value {
        self.items().get(index).unwrap_or(&Value::Null)
    }

    pub(crate) fn given(&self) -> Option<&Value> {
        (*self != Self::Null).then_some(self)
    }

    pub(crate) fn is_true(&self) -> bool {
        *self == Self::Bool(true)
    }

    pub(crate) fn merged(self, other: Value) -> Value {
        match (self, other) {
            (Self::Object(own), Self::Object(more)) => Self::Object(own.into_iter().chain(more).collect()),
            (Self::Null, only) | (only, _) => only,
        }
    }

    /// With text in place of all bytes that are valid UTF-8.
    pub(crate) fn textual(self) -> Value {
        match self {
            Self::Bytes(bytes) => String::from_utf8(bytes).map_or_else(|error| Self::Bytes(error.into_bytes()), Self::Text),
            Self::List(items) => items.into_iter().map(Self::textual).collect(),
            Self::Object(fields) => Self::Object(fields.into_iter().map(|(name, value)| (name, value.textual())).collect()),
            other => other,
        }
    }

    pub(crate) fn parse(text: &str) -> Option<Value> {
        let mut parser = Parser(text);
        parser.value().filter(|_| parser.0.trim().is_empty())
    }
}

impl Index<&str> for Value {
    type Output = Value;

    fn index(&self, name: &str) -> &Value {
        match self {
            Self::Object(fields) => fields.get(name).unwrap_or(&Value::Null),
            _ => &Value::Null,
        }
    }
}

macro_rules! conversions {
    ($($from:ty => |$given:pat_param| $value:expr,)*) => {$(
        impl From<$from> for Value {
            fn from($given: $from) -> Value {
                $value
            }
        }
    )*};
}

conversions! {
    () => |_| Value::Null,
    bool => |flag| Value::Bool(flag),
    i32 => |number| Value::Number(number.into()),
    i64 => |number| Value::Number(number as f64),
    u64 => |number| Value::Number(number as f64),
    usize => |number| Value::Number(number as f64),
    std::time::Duration => |duration| Value::Number(duration.as_millis() as f64),
    &str => |text| Value::Text(text.into()),
    &[&str] => |texts| texts.iter().copied().collect(),
    &[usize] => |numbers| numbers.iter().copied().collect(),
    &[std::time::Duration] => |durations| durations.iter().copied().collect(),
    String => |text| Value::Text(text),
    Vec<u8> => |bytes| Value::Bytes(bytes),
    Vec<Value> => |items| Value::List(items),
}

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(option: Option<T>) -> Value {
        option.map_or(Value::Null, T::into)
    }
}

impl<T: Into<Value>> FromIterator<T> for Value {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Value {
        Value::List(items.into_iter().map(T::into).collect())
    }
}

/// Writes JSON. Fields that are null stay, since the protocol requires some.
impl fmt::Display for Value {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let comma = |index| if index == 0 { "" } else { "," };
        match self {
            Self::Null => out.write_str("null"),
            Self::Bool(flag) => write!(out, "{flag}"),
            Self::Number(number) if is_small_whole(*number) => write!(out, "{}", *number as u32),
            Self::Number(number) if number.is_finite() => write!(out, "{number}"),
            Self::Number(number) => write!(out, r#"{{"$":"{number}"}}"#),
            Self::Text(text) => Quoted(text).fmt(out),
            Self::Bytes(bytes) => {
                out.write_str(r#"{"$bytes":""#)?;
                bytes.iter().try_for_each(|byte| write!(out, "{byte:02x}"))?;
                out.write_str("\"}")
            }
            Self::List(items) => {
                out.write_char('[')?;
                items.iter().enumerate().try_for_each(|(i, item)| write!(out, "{}{item}", comma(i)))?;
                out.write_char(']')
            }
            Self::Object(fields) => {
                out.write_char('{')?;
                fields
                    .iter()
                    .enumerate()
                    .try_for_each(|(i, (name, value))| write!(out, "{}{}:{value}", comma(i), Quoted(name)))?;
                out.write_char('}')
            }
        }
    }
}

/// Such a number is much faster to print as an integer. -0 is none.
fn is_small_whole(number: f64) -> bool {
    f64::from(number as u32).to_bits() == number.to_bits()
}

/// Splits `text` at the first character that a JSON string has to escape.
fn split_plain(text: &str) -> (&str, &str) {
    text.split_at(text.as_bytes().iter().position(|byte| matches!(byte, b'"' | b'\\' | 0..=0x1f)).unwrap_or(text.len()))
}

struct Quoted<'a>(&'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_char('"')?;
        let (mut plain, mut rest) = split_plain(self.0);
        while let Some(special) = rest.bytes().next() {
            write!(out, "{plain}\\u{special:04x}")?;
            (plain, rest) = split_plain(&rest[1..]);
        }
        write!(out, "{plain}\"")
    }
}

/// Holds the text that is still to be read.
struct Parser<'a>(&'a str);

impl<'a> Parser<'a> {
    fn take(&mut self, length: usize) -> Option<&'a str> {
        let taken = self.0.get(..length)?;
        self.0 = &self.0[length..];
        Some(taken)
    }

    fn skip_space(&mut self) {
        if matches!(self.0.as_bytes(), [0..=b' ', ..]) {
            self.0 = self.0.trim_start();
        }
    }

    fn token(&mut self, token: &str) -> Option<()> {
        self.skip_space();
        self.0 = self.0.strip_prefix(token)?;
        Some(())
    }

    fn value(&mut self) -> Option<Value> {
        self.skip_space();
        match self.0.bytes().next()? {
            b'n' => self.token("null").map(Value::from),
            b't' => self.token("true").map(|()| true.into()),
            b'f' => self.token("false").map(|()| false.into()),
            b'"' => self.string().map(with_raw_bytes),
            b'[' => self.sequence("]", Self::value).map(Value::List),
            b'{' => self.object(),
            _ => {
                let length =
                    self.0.bytes().take_while(|byte| matches!(byte, b'0'..=b'9' | b'+' | b'-' | b'.' | b'e' | b'E')).count();
                self.take(length)?.parse().ok().map(Value::Number)
            }
        }
    }

    fn sequence<T>(&mut self, end: &str, item: fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        self.take(1)?;
        let mut items = Vec::new();
        while self.token(end).is_none() {
            if !items.is_empty() {
                self.token(",")?;
            }
            items.push(item(self)?);
        }
        Some(items)
    }

    fn object(&mut self) -> Option<Value> {
        let fields = self.sequence("}", |parser| Some((parser.string()?, parser.token(":").and_then(|()| parser.value())?)))?;
        match &fields[..] {
            [(name, Value::Text(hex))] if name == "$bytes" => {
                let byte = |at| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok();
                (0..hex.len()).step_by(2).map(byte).collect::<Option<_>>().map(Value::Bytes)
            }
            _ => Some(Value::Object(fields.into_iter().collect())),
        }
    }

    fn string(&mut self) -> Option<String> {
        self.token("\"")?;
        let mut text = String::new();
        loop {
            text += self.take(split_plain(self.0).0.len())?;
            let mut units = Vec::new(); // adjacent escapes may be a surrogate pair
            while self.0.starts_with('\\') {
                units.push(self.escape()?);
            }
            if units.is_empty() {
                return (self.take(1)? == "\"").then_some(text);
            }
            text += &String::from_utf16_lossy(&units);
        }
    }

    fn escape(&mut self) -> Option<u16> {
        match &self.take(2)?[1..] {
            "u" => u16::from_str_radix(self.take(4)?, 16).ok(),
            letter => "\"\\/bfnrt".find(letter).map(|index| b"\"\\/\x08\x0c\n\r\t"[index].into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Value;

    #[test]
    fn reads_what_it_writes() {
        let text: String = ('\0'..='\u{ff}').chain(['日', '😀']).collect();
        let value =
            object! {"a\"": text, "b": vec![0u8, 255], "c": vec![Value::Null, Value::Number(-1.5), true.into(), object! {}]};
        assert_eq!(Value::parse(&value.to_string()), Some(value));
    }

    #[test]
    fn reads_every_escape() {
        assert_eq!(Value::parse(r#" " \"\\\/\b\f\n\r\t \ud83d\ude00\ud83d" "#), Some(" \"\\/\x08\x0c\n\r\t 😀\u{fffd}".into()));
    }

    #[test]
    fn refuses_malformed_text() {
        for text in ["", "[1,]", "[1 2]", "{\"a\"}", "\"a", "\"\\é\"", "\"\\u12\"", "nul", "1 1", r#"{"$bytes":"f"}"#] {
            assert_eq!(Value::parse(text), None, "{text}");
        }
    }
}

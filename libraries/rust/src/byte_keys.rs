//! In a key of the family `bytes`, the protocol has the code point U+10FE00 + B for each byte B that is not a part of UTF-8.

use crate::Value;
use std::str::from_utf8;

const STAND_INS: u32 = 0x10FE00;

/// A text without such code points stays one.
pub fn with_raw_bytes(text: String) -> Value {
    if !text.as_bytes().contains(&0xF4) {
        return Value::Text(text); // each of them begins with that byte
    }
    let mut raw = Vec::new();
    for one in text.chars() {
        match u32::from(one).checked_sub(STAND_INS) {
            Some(byte @ 0x80..=0xFF) => raw.push(byte as u8),
            _ => raw.extend(one.encode_utf8(&mut [0; 4]).bytes()),
        }
    }
    Value::Bytes(raw).textual()
}

/// Keys are text, even where values are bytes.
pub fn key(data: impl AsRef<[u8]>) -> Value {
    let (mut rest, mut text) = (data.as_ref(), String::new());
    loop {
        let valid = from_utf8(rest).map_or_else(|error| error.valid_up_to(), str::len);
        text += from_utf8(&rest[..valid]).unwrap_or_default();
        match rest[valid..].split_first() {
            Some((byte, after)) => {
                text.extend(char::from_u32(STAND_INS + u32::from(*byte)));
                rest = after;
            }
            None => return Value::Text(text),
        }
    }
}

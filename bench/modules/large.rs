// Nearly a mebibyte of real code with Rust 1.63. Linked with --no-gc-sections, the module keeps all of each library
// that it touches, which takes no time to compile; the collections fill the rest.
extern crate proc_macro;
#[path = "../../guest/nitro.rs"]
mod nitro;
use nitro::*;
use std::collections::{BTreeMap, HashMap};
use std::{fmt::Debug, hash::Hash, str::FromStr};

/// The length of a report on how often each word that is a `T` occurs in the text.
fn report<T: FromStr + Ord + Hash + Clone + Debug>(text: &str) -> i64 {
    let mut counts = HashMap::<T, usize>::new();
    for word in text.split(' ').filter_map(|word| word.parse().ok()) {
        *counts.entry(word).or_default() += 1;
    }
    let mut ordered: BTreeMap<T, usize> = counts.clone().into_iter().collect();
    ordered.retain(|_, count| *count > 1);
    let mut ranked: Vec<_> = counts.into_iter().collect();
    ranked.sort_unstable();
    format!("{ordered:?} {ranked:?}").len() as i64
}

macro_rules! reports {
    ($text:expr, $($kind:ty),*) => { 0 $(+ report::<$kind>($text))* };
}

#[no_mangle]
pub fn add() {
    let key = arg("key");
    let by = reports!(&key, u8, u32, u64, i128, char, String) + proc_macro::is_available() as i64;
    let count = get_int(&key) + by;
    put_int(&key, count);
    return_int(count)
}

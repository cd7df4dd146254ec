//! What a deployed program in Rust can ask of NitroState. The manual is docs/coding/webassembly.md.
//!
//! Keys and values are text or bytes, and keys lie in the program's folder. A function that can't do its work ends the
//! call, and all changes are undone. Times are milliseconds. For Rust 1.63 and later, in any edition.
#![allow(dead_code)]

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

mod host {
    macro_rules! imports {
        ($($word:tt)*) => {
            #[link(wasm_import_module = "nitro")]
            $($word)* "C" {
                pub fn arg(name: *const u8, length: usize, out: *mut u8, room: usize) -> usize;
                pub fn arg_int(name: *const u8, length: usize) -> i64;
                pub fn arg_length(name: *const u8, length: usize) -> isize;
                pub fn holds(name: *const u8, length: usize) -> i32;
                pub fn return_int(value: i64);
                pub fn return_text(text: *const u8, length: usize);
                pub fn return_bytes(bytes: *const u8, length: usize);
                pub fn field(name: *const u8, length: usize);
                pub fn fail(code: *const u8, length: usize) -> !;
                pub fn get(key: *const u8, length: usize, out: *mut u8, room: usize) -> isize;
                pub fn put(key: *const u8, length: usize, value: *const u8, value_length: usize, lease: i64);
                pub fn get_int(key: *const u8, length: usize) -> i64;
                pub fn put_int(key: *const u8, length: usize, value: i64);
                pub fn delete(key: *const u8, length: usize) -> i32;
                pub fn emit(key: *const u8, length: usize, value: *const u8, value_length: usize);
                pub fn scan(start: *const u8, length: usize, end: *const u8, end_length: usize, limit: u32, flags: u32);
                pub fn next(key: *mut u8, room: usize, value: *mut u8, value_room: usize) -> i64;
                pub fn lease_grant(ttl: i64) -> i64;
                pub fn lease_keep(lease: i64);
                pub fn lease_left(lease: i64) -> i64;
                pub fn lease_revoke(lease: i64);
                pub fn time() -> i64;
                pub fn wall_time() -> i64;
                pub fn revision() -> i64;
                pub fn random() -> i64;
                pub fn print(text: *const u8, length: usize);
            }
        };
    }
    // Edition 2024 demands a word that compilers before 1.82 refuse. Only later ones have this feature by default.
    #[cfg(any(target_feature = "reference-types", not(target_arch = "wasm32")))]
    imports!(unsafe extern);
    #[cfg(not(any(target_feature = "reference-types", not(target_arch = "wasm32"))))]
    imports!(extern);
}

/// The room of a first try. What is longer is read again.
const ROOM: usize = 256;

/// A text. An argument that is missing or of another type ends the call with `BadArguments`.
pub fn arg(name: &str) -> String {
    String::from_utf8(arg_bytes(name)).unwrap_or_else(|_| fail("BadArguments"))
}

/// Bytes, or a text as UTF-8.
pub fn arg_bytes(name: &str) -> Vec<u8> {
    let mut bytes = vec![0; arg_length(name).unwrap_or(0)];
    unsafe { host::arg(name.as_ptr(), name.len(), bytes.as_mut_ptr(), bytes.len()) };
    bytes
}

/// A whole number; false and true are 0 and 1.
pub fn arg_int(name: &str) -> i64 {
    unsafe { host::arg_int(name.as_ptr(), name.len()) }
}

/// The bytes of a text or of bytes, 0 for other types, and `None` if the argument is missing or null.
pub fn arg_length(name: &str) -> Option<usize> {
    let length = unsafe { host::arg_length(name.as_ptr(), name.len()) };
    (length >= 0).then_some(length as usize)
}

/// Whether the grant in this argument (of a lock, a permit or a leadership) is held.
pub fn holds(name: &str) -> bool {
    unsafe { host::holds(name.as_ptr(), name.len()) != 0 }
}

/// Sets the result, which is null until then; the method goes on. At most 2^53 - 1 either way.
pub fn return_int(value: i64) {
    unsafe { host::return_int(value) }
}

pub fn return_text(text: &str) {
    unsafe { host::return_text(text.as_ptr(), text.len()) }
}

pub fn return_bytes(bytes: &[u8]) {
    unsafe { host::return_bytes(bytes.as_ptr(), bytes.len()) }
}

/// Makes the result an object, and the next `return_` sets this field of it.
pub fn field(name: &str) {
    unsafe { host::field(name.as_ptr(), name.len()) }
}

/// Ends the call and undoes its changes. The caller gets a `ProgramError` with this code.
pub fn fail(code: &str) -> ! {
    unsafe { host::fail(code.as_ptr(), code.len()) }
}

/// A value as text; other bytes end the call with `NoText`. A call sees its own changes.
pub fn get(key: impl AsRef<[u8]>) -> Option<String> {
    get_bytes(key).map(|bytes| String::from_utf8(bytes).unwrap_or_else(|_| fail("NoText")))
}

pub fn get_bytes(key: impl AsRef<[u8]>) -> Option<Vec<u8>> {
    let (key, mut value) = (key.as_ref(), vec![0; ROOM]);
    loop {
        let length = unsafe { host::get(key.as_ptr(), key.len(), value.as_mut_ptr(), value.len()) };
        if length < 0 {
            return None;
        }
        if fit(&mut value, length as usize) {
            return Some(value);
        }
    }
}

/// Gives a buffer this length, and says whether it had room for that.
fn fit(buffer: &mut Vec<u8>, length: usize) -> bool {
    let had_room = length <= buffer.len();
    if had_room {
        buffer.truncate(length)
    } else {
        *buffer = vec![0; length]
    }
    had_room
}

pub fn put(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
    put_leased(key, value, 0)
}

/// The key is deleted when the lease ends.
pub fn put_leased(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>, lease: i64) {
    let (key, value) = (key.as_ref(), value.as_ref());
    unsafe { host::put(key.as_ptr(), key.len(), value.as_ptr(), value.len(), lease) }
}

/// Numbers are stored as decimal text. A missing key counts as 0.
pub fn get_int(key: impl AsRef<[u8]>) -> i64 {
    let key = key.as_ref();
    unsafe { host::get_int(key.as_ptr(), key.len()) }
}

pub fn put_int(key: impl AsRef<[u8]>, value: i64) {
    let key = key.as_ref();
    unsafe { host::put_int(key.as_ptr(), key.len(), value) }
}

/// Gives whether the key was there.
pub fn delete_key(key: impl AsRef<[u8]>) -> bool {
    let key = key.as_ref();
    unsafe { host::delete(key.as_ptr(), key.len()) != 0 }
}

/// Sends an event to the watches of a key, whose value stays.
pub fn emit(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
    let (key, value) = (key.as_ref(), value.as_ref());
    unsafe { host::emit(key.as_ptr(), key.len(), value.as_ptr(), value.len()) }
}

/// The records from `start` to before `end`; with an empty end, all from `start` on.
pub fn scan(start: impl AsRef<[u8]>, end: impl AsRef<[u8]>) -> Scan {
    Scan { start: start.as_ref().to_vec(), end: end.as_ref().to_vec(), is_over: false, begun: None }
}

pub fn scan_prefix(prefix: impl AsRef<[u8]>) -> Scan {
    let mut end = prefix.as_ref().to_vec();
    while let Some(last) = end.pop() {
        if last < 0xff {
            end.push(last + 1);
            break;
        }
    }
    scan(prefix, end)
}

/// Keys with their values, read one by one: use `rev` and `take`. Scans may be nested.
pub struct Scan {
    start: Vec<u8>,
    end: Vec<u8>,
    is_over: bool,
    /// The number and the direction of the host's scan that this one has begun.
    begun: Option<(u32, bool)>,
}

/// The host has one scan at a time, so a `Scan` begins again with what is left of it if another came between.
static SCANS: AtomicU32 = AtomicU32::new(0);

impl Scan {
    fn step(&mut self, is_reverse: bool) -> Option<(Vec<u8>, Vec<u8>)> {
        let (mut key, mut value) = (vec![0; ROOM], vec![0; ROOM]);
        while !self.is_over {
            if self.begun != Some((SCANS.load(Relaxed), is_reverse)) {
                let (start, end) = (&self.start, &self.end);
                unsafe { host::scan(start.as_ptr(), start.len(), end.as_ptr(), end.len(), 0, is_reverse as u32) };
                self.begun = Some((SCANS.fetch_add(1, Relaxed) + 1, is_reverse));
            }
            let lengths = unsafe { host::next(key.as_mut_ptr(), key.len(), value.as_mut_ptr(), value.len()) };
            if lengths < 0 {
                self.is_over = true;
            } else if fit(&mut key, (lengths >> 32) as usize) & fit(&mut value, lengths as u32 as usize) {
                if is_reverse {
                    // Nothing comes before the empty key, and as an end it would mean none.
                    self.is_over = key.is_empty();
                    self.end.clone_from(&key);
                } else {
                    self.start.clone_from(&key);
                    self.start.push(0);
                }
                return Some((key, value));
            } else {
                self.begun = None;
            }
        }
        None
    }
}

impl Iterator for Scan {
    type Item = (Vec<u8>, Vec<u8>);

    fn next(&mut self) -> Option<Self::Item> {
        self.step(false)
    }
}

impl DoubleEndedIterator for Scan {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.step(true)
    }
}

/// Makes a lease. One that has a key outside the folder can't be used, kept or revoked.
pub fn lease_grant(ttl: i64) -> i64 {
    unsafe { host::lease_grant(ttl) }
}

/// Gives the lease its whole time again.
pub fn lease_keep(lease: i64) {
    unsafe { host::lease_keep(lease) }
}

/// `None` if it has ended.
pub fn lease_left(lease: i64) -> Option<i64> {
    Some(unsafe { host::lease_left(lease) }).filter(|left| *left >= 0)
}

/// Deletes its keys, too.
pub fn lease_revoke(lease: i64) {
    unsafe { host::lease_revoke(lease) }
}

/// The time of the log, which never goes back.
pub fn log_time() -> i64 {
    unsafe { host::time() }
}

/// Since 1970, by the leader's clock.
pub fn wall_time() -> i64 {
    unsafe { host::wall_time() }
}

/// The one that this call's changes take; in a query, that of the store.
pub fn revision() -> i64 {
    unsafe { host::revision() }
}

/// 64 bits from the log, not fit for secrets. Not in queries.
pub fn random_int() -> i64 {
    unsafe { host::random() }
}

/// For tests: goes to the option `print` of `openNode`.
pub fn print(text: &str) {
    unsafe { host::print(text.as_ptr(), text.len()) }
}

/// A panic ends the call with `Trap`. After this, and until the call ends, it prints its message and place first.
pub fn print_panics() {
    std::panic::set_hook(Box::new(|panic| print(&panic.to_string())))
}

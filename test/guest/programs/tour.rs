//! Uses all of nitro.rs. The tours in the other languages have the same methods, and must give the same answers.
mod nitro;
use nitro::*;

#[no_mangle]
pub fn echo() {
    let name = arg("name");
    field("length");
    match arg_length(&name) {
        None => return return_int(-1),
        Some(length) => return_int(length as i64),
    }
    field("text");
    return_text(&arg(&name));
    field("bytes");
    return_bytes(&arg_bytes(&name))
}

#[no_mangle]
pub fn put() {
    nitro::put(arg_bytes("key"), arg_bytes("value"))
}

#[no_mangle]
pub fn get() {
    if let Some(text) = nitro::get(arg("key")) {
        return_text(&text)
    }
}

#[no_mangle]
pub fn bytes() {
    if let Some(bytes) = get_bytes(arg_bytes("key")) {
        return_bytes(&bytes)
    }
}

#[no_mangle]
pub fn remove() {
    return_int(delete_key(arg("key")) as i64)
}

#[no_mangle]
pub fn twice() {
    put_int("number", arg_int("number"));
    put_int("number", 2 * get_int("number"))
}

#[no_mangle]
pub fn refuse() {
    nitro::put("undone", "yes");
    fail(&arg("code"))
}

#[no_mangle]
pub fn list() {
    let key = arg_bytes("key");
    let found = if arg_length("end").is_none() { scan_prefix(key) } else { scan(key, arg("end")) };
    let is_reverse = arg_int("reverse") == 1;
    let found: Box<dyn Iterator<Item = _>> = if is_reverse { Box::new(found.rev()) } else { Box::new(found) };
    let mut listing = Vec::new();
    for (key, value) in found.take(Some(arg_int("limit") as usize).filter(|limit| *limit > 0).unwrap_or(usize::MAX)) {
        listing.extend_from_slice(&[&key[..], b"=", &value[..], b";"].concat());
        if arg_length("nested").is_some() {
            scan_prefix("").next();
        }
    }
    return_bytes(&listing)
}

#[no_mangle]
pub fn announce() {
    emit("news", "grüß");
    print("grüß")
}

#[no_mangle]
pub fn lend() {
    let lease = lease_grant(arg_int("ttl"));
    put_leased("lent", "yes", lease);
    return_int(lease)
}

#[no_mangle]
pub fn left() {
    return_int(lease_left(arg_int("lease")).unwrap_or(-1))
}

#[no_mangle]
pub fn keep() {
    lease_keep(arg_int("lease"))
}

#[no_mangle]
pub fn revoke() {
    lease_revoke(arg_int("lease"))
}

#[no_mangle]
pub fn held() {
    return_int(holds("grant") as i64)
}

#[no_mangle]
pub fn moment() {
    let random = random_int() >> 11;
    for (name, value) in [("log", log_time()), ("wall", wall_time()), ("revision", revision()), ("random", random)] {
        field(name);
        return_int(value)
    }
}

#[no_mangle]
pub fn crash() {
    print_panics();
    panic!("on purpose")
}

mod nitro; use nitro::*;

#[no_mangle] pub fn add() {
    let key = arg("key");
    let count = get_int(&key) + arg_int("by");
    if count < 0 { fail("Negative") }
    put_int(&key, count);
    return_int(count)
}

// Uses all of nitro.h. The tours in the other languages have the same methods, and must give the same answers.
#include "nitro.h"

static char key[2000], value[200000], listing[200000];

static int key_arg(void) { return arg("key", key, sizeof key); }

// The name of the argument is itself an argument, and so no literal.
METHOD(echo) {
  char name[16];
  arg_string("name", name, sizeof name);
  field("length");
  return_int(arg_length(name));
  if (arg_length(name) < 0) return;
  int length = arg(name, value, sizeof value);
  field("text");
  return_text(value, length);
  field("bytes");
  return_bytes(value, length);
}

METHOD(put) { put(key, key_arg(), value, arg("value", value, sizeof value)); }

METHOD(get) {
  int length = get(key, key_arg(), value, sizeof value);
  if (length >= 0) return_text(value, length);
}

METHOD(bytes) {
  int length = get(key, key_arg(), value, sizeof value);
  if (length >= 0) return_bytes(value, length);
}

METHOD(remove) { return_int(delete_key(key, key_arg())); }

METHOD(twice) {
  put_int(TEXT("number"), arg_int("number"));
  put_int(TEXT("number"), 2 * get_int(TEXT("number")));
}

METHOD(refuse) {
  put(TEXT("undone"), TEXT("yes"));
  arg_string("code", value, sizeof value);
  fail(value);
}

METHOD(list) {
  int limit = (int)arg_int("limit"), at = 0;
  scan_order order = arg_int("reverse") ? REVERSE : FORWARD;
  if (arg_length("end") < 0) scan_prefix(key, key_arg(), limit, order);
  else scan(key, key_arg(), value, arg("end", value, sizeof value), limit, order);
  for (scan_lengths lengths; scan_next(key, sizeof key, value, sizeof value, &lengths);) {
    memcpy(listing + at, key, lengths.key);
    at += lengths.key;
    listing[at++] = '=';
    memcpy(listing + at, value, lengths.value);
    at += lengths.value;
    listing[at++] = ';';
  }
  return_bytes(listing, at);
}

METHOD(announce) {
  emit(TEXT("news"), TEXT("grüß"));
  print("grüß");
}

METHOD(lend) {
  i64 lease = lease_grant(arg_int("ttl"));
  put_leased(TEXT("lent"), TEXT("yes"), lease);
  return_int(lease);
}

METHOD(left) { return_int(lease_left(arg_int("lease"))); }
METHOD(keep) { lease_keep(arg_int("lease")); }
METHOD(revoke) { lease_revoke(arg_int("lease")); }
METHOD(held) { return_int(holds("grant")); }

METHOD(moment) {
  field("log");
  return_int(log_time());
  field("wall");
  return_int(wall_time());
  field("revision");
  return_int(revision());
  field("random");
  return_int(random_int() >> 11);
}

METHOD(crash) { __builtin_trap(); }

// Only here: what stands in for the C library. A loop over these bytes would run out of fuel.
METHOD(library) {
  int length = (int)arg_int("length");
  for (int round = 0; round < 20; round++) {
    memset(value, 'a' + round, length);
    memcpy(listing, value, length);
  }
  memcpy(listing, "abc", 3);
  memmove(listing + 1, listing, length - 1);
  listing[6] = 0;
  field("text");
  return_text(listing, (int)strlen(listing));
  field("order");
  return_int((memcmp(listing, value, length) < 0) + 2 * (memcmp(listing + length - 99, value, 99) == 0));
}

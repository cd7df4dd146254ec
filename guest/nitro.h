// What a deployed program in C can ask of NitroState. The manual is docs/coding/webassembly.md.
// Names and codes are C strings. Keys and values are any bytes, so they come with a length: get_int(TEXT("visits")).
// Keys lie in the program's folder. A function that can't do its work ends the call, and all changes are undone.
#ifndef NITRO_H
#define NITRO_H
#ifdef __cplusplus
extern "C" {
#endif

typedef long long i64;
typedef __SIZE_TYPE__ size_t;

// Begins a method: METHOD(add) { ... }. It may have the name of a function of this file.
#define METHOD(name) __attribute__((export_name(#name))) void method_##name(void)
// A C string as a pointer and a length. It is evaluated twice.
#define TEXT(string) (string), (int)__builtin_strlen(string)
#define NITRO_HOST(name) __attribute__((import_module("nitro"), import_name(#name)))

NITRO_HOST(arg) int nitro_arg(const char *, int, void *, int);
NITRO_HOST(arg_int) i64 nitro_arg_int(const char *, int);
NITRO_HOST(arg_length) int nitro_arg_length(const char *, int);
NITRO_HOST(holds) int nitro_holds(const char *, int);
NITRO_HOST(field) void nitro_field(const char *, int);
NITRO_HOST(fail) __attribute__((noreturn)) void nitro_fail(const char *, int);
NITRO_HOST(put) void nitro_put(const void *, int, const void *, int, i64);
NITRO_HOST(scan) void nitro_scan(const void *, int, const void *, int, int, int);
NITRO_HOST(next) i64 nitro_next(void *, int, void *, int);
NITRO_HOST(print) void nitro_print(const char *, int);

// Arguments. One that is missing, of another type or longer than the room ends the call with BadArguments.

// Copies a text, as UTF-8, or bytes, and gives the length. No zero is added.
static inline int arg(const char *name, void *out, int room) { return nitro_arg(TEXT(name), out, room); }
// The same with a zero at the end, which needs a byte of the room.
static inline int arg_string(const char *name, char *out, int room) {
  int length = arg(name, out, room - 1);
  out[length] = 0;
  return length;
}
// A whole number; false and true are 0 and 1.
static inline i64 arg_int(const char *name) { return nitro_arg_int(TEXT(name)); }
// The bytes of a text or of bytes, 0 for other types, and -1 if the argument is missing or null.
static inline int arg_length(const char *name) { return nitro_arg_length(TEXT(name)); }
// Whether the grant in this argument (of a lock, a permit or a leadership) is held.
static inline int holds(const char *name) { return nitro_holds(TEXT(name)); }

// The result, which is null until it is set. The method goes on after these.

// At most 2^53 - 1 either way.
NITRO_HOST(return_int) void return_int(i64 value);
// Must be UTF-8.
NITRO_HOST(return_text) void return_text(const char *text, int length);
NITRO_HOST(return_bytes) void return_bytes(const void *bytes, int length);
// Makes the result an object, and the next return_ sets this field of it.
static inline void field(const char *name) { nitro_field(TEXT(name)); }
// Ends the call and undoes its changes. The caller gets a ProgramError with this code.
__attribute__((noreturn)) static inline void fail(const char *code) { nitro_fail(TEXT(code)); }

// Keys. A call sees its own changes.

// Copies what fits, and gives the length of the whole value, which may be more than the room; -1 if there is none.
NITRO_HOST(get) int get(const void *key, int key_length, void *out, int room);
static inline void put(const void *key, int key_length, const void *value, int length) {
  nitro_put(key, key_length, value, length, 0);
}
// The key is deleted when the lease ends.
static inline void put_leased(const void *key, int key_length, const void *value, int length, i64 lease) {
  nitro_put(key, key_length, value, length, lease);
}
// Numbers are stored as decimal text. A missing key counts as 0.
NITRO_HOST(get_int) i64 get_int(const void *key, int key_length);
NITRO_HOST(put_int) void put_int(const void *key, int key_length, i64 value);
// Gives whether the key was there.
NITRO_HOST(delete) int delete_key(const void *key, int key_length);
// Sends an event to the watches of a key, whose value stays.
NITRO_HOST(emit) void emit(const void *key, int key_length, const void *value, int length);

// Scans. There is one at a time: a new one ends the last. A limit of 0 is none.

typedef enum { FORWARD, REVERSE } scan_order;
typedef struct { int key, value; } scan_lengths;

// The keys from start to before end. With an end of length 0, all from start on.
static inline void scan(const void *start, int length, const void *end, int end_length, int limit, scan_order order) {
  nitro_scan(start, length, end, end_length, limit, order);
}
static inline void scan_prefix(const void *prefix, int length, int limit, scan_order order) {
  nitro_scan(prefix, length, 0, 0, limit, order | 2);
}
// Copies what fits of the next record, and sets its whole lengths, as get does. Gives 0 at the end.
static inline int scan_next(void *key, int key_room, void *value, int value_room, scan_lengths *lengths) {
  i64 both = nitro_next(key, key_room, value, value_room);
  if (both < 0) return 0;
  lengths->key = (int)(both >> 32);
  lengths->value = (int)both;
  return 1;
}

// Leases. One that has a key outside the folder can't be used, kept or revoked. Times are milliseconds.

NITRO_HOST(lease_grant) i64 lease_grant(i64 ttl);
// Gives the lease its whole time again.
NITRO_HOST(lease_keep) void lease_keep(i64 lease);
// -1 if it has ended.
NITRO_HOST(lease_left) i64 lease_left(i64 lease);
// Deletes its keys, too.
NITRO_HOST(lease_revoke) void lease_revoke(i64 lease);

// From the log, and so the same on every member.

// Never goes back.
NITRO_HOST(time) i64 log_time(void);
// Since 1970, by the leader's clock.
NITRO_HOST(wall_time) i64 wall_time(void);
// The one that this call's changes take; in a query, that of the store.
NITRO_HOST(revision) i64 revision(void);
// 64 bits, not fit for secrets. Not in queries.
NITRO_HOST(random) i64 random_int(void);

// For tests: goes to the option print of openNode.
static inline void print(const char *text) { nitro_print(TEXT(text)); }

// Clang calls these for loops, initializers and copies even with -nostdlib. They are weak, so your own win.
// With bulk memory a copy is one instruction, which takes a fraction of a loop's fuel.

#define NITRO_LIBC __attribute__((weak, no_builtin, target("bulk-memory")))
NITRO_LIBC void *memcpy(void *to, const void *from, size_t length) { return __builtin_memcpy(to, from, length); }
NITRO_LIBC void *memmove(void *to, const void *from, size_t length) { return __builtin_memmove(to, from, length); }
NITRO_LIBC void *memset(void *to, int byte, size_t length) { return __builtin_memset(to, byte, length); }
NITRO_LIBC int memcmp(const void *left, const void *right, size_t length) {
  const unsigned char *a = (const unsigned char *)left, *b = (const unsigned char *)right;
  for (size_t i = 0; i < length; i++) {
    if (a[i] != b[i]) return a[i] - b[i];
  }
  return 0;
}
NITRO_LIBC size_t strlen(const char *string) {
  size_t length = 0;
  while (string[length] != 0) length++;
  return length;
}

// Clang calls these for integers of 128 bits, which it also uses to check a product of 64 bits for overflow.
// The linker drops those that a program does not need.

typedef unsigned long long nitro_u64;
typedef __uint128_t nitro_u128;
typedef __int128_t nitro_i128;
#define NITRO_RUNTIME __attribute__((weak))

static inline nitro_u128 nitro_join(nitro_u64 high, nitro_u64 low) { return (nitro_u128)high << 64 | low; }
static inline nitro_u64 nitro_high(nitro_u128 a) { return (nitro_u64)(a >> 64); }
static inline nitro_u64 nitro_low(nitro_u128 a) { return (nitro_u64)a; }
static inline nitro_u128 nitro_magnitude(nitro_i128 a) { return a < 0 ? -(nitro_u128)a : (nitro_u128)a; }
static inline nitro_i128 nitro_signed(nitro_u128 a, int is_negative) { return (nitro_i128)(is_negative ? -a : a); }
// The number of bits of a, which is not 0.
static inline int nitro_width(nitro_u128 a) {
  return nitro_high(a) != 0 ? 128 - __builtin_clzll(nitro_high(a)) : 64 - __builtin_clzll(nitro_low(a));
}

NITRO_RUNTIME nitro_u128 __ashlti3(nitro_u128 a, int by) {
  if (by >= 64) return nitro_join(nitro_low(a) << (by - 64), 0);
  return by == 0 ? a : nitro_join(nitro_high(a) << by | nitro_low(a) >> (64 - by), nitro_low(a) << by);
}
NITRO_RUNTIME nitro_u128 __lshrti3(nitro_u128 a, int by) {
  if (by >= 64) return nitro_high(a) >> (by - 64);
  return by == 0 ? a : nitro_join(nitro_high(a) >> by, nitro_low(a) >> by | nitro_high(a) << (64 - by));
}
NITRO_RUNTIME nitro_u128 __ashrti3(nitro_u128 a, int by) { return a >> 127 ? ~__lshrti3(~a, by) : __lshrti3(a, by); }

NITRO_RUNTIME nitro_u128 __multi3(nitro_u128 a, nitro_u128 b) {
  nitro_u64 a0 = (unsigned)a, a1 = nitro_low(a) >> 32, b0 = (unsigned)b, b1 = nitro_low(b) >> 32;
  // Volatile, so that no optimizer recognizes a wide product and calls this function for it.
  volatile nitro_u64 lowest = a0 * b0;
  nitro_u64 high = a1 * b1 + nitro_high(a) * nitro_low(b) + nitro_low(a) * nitro_high(b);
  return nitro_join(high, lowest) + (((nitro_u128)(a0 * b1) + a1 * b0) << 32);
}
// Long division, a bit at a time. A divisor of 0 traps, as it does with 64 bits.
NITRO_RUNTIME nitro_u128 __udivti3(nitro_u128 a, nitro_u128 b) {
  if (b == 0) __builtin_trap();
  if (a < b) return 0;
  if (nitro_high(a) == 0) return nitro_low(a) / nitro_low(b);
  int place = nitro_width(a) - nitro_width(b);
  nitro_u128 quotient = 0;
  for (b <<= place; place >= 0; place--, b >>= 1) {
    quotient = quotient << 1 | (a >= b);
    if (a >= b) a -= b;
  }
  return quotient;
}
NITRO_RUNTIME nitro_u128 __umodti3(nitro_u128 a, nitro_u128 b) { return a - __udivti3(a, b) * b; }
NITRO_RUNTIME nitro_i128 __divti3(nitro_i128 a, nitro_i128 b) {
  return nitro_signed(__udivti3(nitro_magnitude(a), nitro_magnitude(b)), (a ^ b) < 0);
}
NITRO_RUNTIME nitro_i128 __modti3(nitro_i128 a, nitro_i128 b) {
  return nitro_signed(__umodti3(nitro_magnitude(a), nitro_magnitude(b)), a < 0);
}
NITRO_RUNTIME nitro_i128 __muloti4(nitro_i128 a, nitro_i128 b, int *overflows) {
  nitro_u128 product, most = ((nitro_u128)1 << 127) - ((a ^ b) >= 0);
  *overflows = __builtin_mul_overflow(nitro_magnitude(a), nitro_magnitude(b), &product) || product > most;
  return nitro_signed(product, (a ^ b) < 0);
}

// Divides by 2^32 until 64 bits hold the rest, which keeps more bits than a float has. The lowest bit records whether
// any were lost, so that the number is rounded only once. A double needs smaller steps.
NITRO_RUNTIME float __floatuntisf(nitro_u128 a) {
  float scale = 1;
  for (; nitro_high(a) != 0; scale *= 4294967296.0f) a = a >> 32 | ((unsigned)a != 0);
  return (float)nitro_low(a) * scale;
}
NITRO_RUNTIME double __floatuntidf(nitro_u128 a) {
  double scale = 1;
  for (; nitro_high(a) != 0; scale *= 256) a = a >> 8 | ((unsigned char)a != 0);
  return (double)nitro_low(a) * scale;
}
NITRO_RUNTIME float __floattisf(nitro_i128 a) { return (a < 0 ? -1.0f : 1.0f) * __floatuntisf(nitro_magnitude(a)); }
NITRO_RUNTIME double __floattidf(nitro_i128 a) { return (a < 0 ? -1.0 : 1.0) * __floatuntidf(nitro_magnitude(a)); }
NITRO_RUNTIME nitro_u128 __fixunsdfti(double a) {
  const double two_to_64 = 18446744073709551616.0;
  nitro_u64 high = (nitro_u64)(a / two_to_64);
  return nitro_join(high, (nitro_u64)(a - (double)high * two_to_64));
}
NITRO_RUNTIME nitro_i128 __fixdfti(double a) { return nitro_signed(__fixunsdfti(__builtin_fabs(a)), a < 0); }
NITRO_RUNTIME nitro_u128 __fixunssfti(float a) { return __fixunsdfti((double)a); }
NITRO_RUNTIME nitro_i128 __fixsfti(float a) { return __fixdfti((double)a); }

// For destructors, which never run because a module never exits, and for abstract classes of C++.
NITRO_RUNTIME int __cxa_atexit(void (*destructor)(void *), void *object, void *library) {
  (void)destructor, (void)object, (void)library;
  return 0;
}
NITRO_RUNTIME void __cxa_pure_virtual(void) { __builtin_trap(); }

// A file that goes on to define one of these by itself still compiles, because its definition gets another name.
#define __multi3 nitro_own_multi3
#define __muloti4 nitro_own_muloti4
#define __ashlti3 nitro_own_ashlti3
#define __lshrti3 nitro_own_lshrti3
#define __ashrti3 nitro_own_ashrti3
#define __udivti3 nitro_own_udivti3
#define __umodti3 nitro_own_umodti3
#define __divti3 nitro_own_divti3
#define __modti3 nitro_own_modti3
#define __floatuntidf nitro_own_floatuntidf
#define __floatuntisf nitro_own_floatuntisf
#define __floattidf nitro_own_floattidf
#define __floattisf nitro_own_floattisf
#define __fixunsdfti nitro_own_fixunsdfti
#define __fixunssfti nitro_own_fixunssfti
#define __fixdfti nitro_own_fixdfti
#define __fixsfti nitro_own_fixsfti
#define __cxa_atexit nitro_own_cxa_atexit
#define __cxa_pure_virtual nitro_own_cxa_pure_virtual

#ifdef __cplusplus
}
#endif
#endif

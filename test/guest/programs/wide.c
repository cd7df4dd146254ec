// Each operation on integers of 128 bits for which clang calls a function. Numbers are 16 bytes, the lowest first.
#include "nitro.h"

typedef unsigned __int128 u128;

static void give(const char *name, u128 value) {
  field(name);
  return_bytes(&value, sizeof value);
}

METHOD(compute) {
  u128 a, b;
  arg("a", &a, sizeof a);
  arg("b", &b, sizeof b);
  __int128 x = a, y = b, wide;
  i64 narrow;
  int by = b & 127;
  give("product", a * b);
  give("quotient", a / b);
  give("signedQuotient", x / y);
  give("remainder", a % b);
  give("signedRemainder", x % y);
  give("left", a << by);
  give("right", a >> by);
  give("signedRight", x >> by);
  give("overflows", __builtin_mul_overflow(x, y, &wide));
  give("overflows64", __builtin_mul_overflow((i64)x, (i64)y, &narrow));
  give("double", (u128)(double)(a >> 1));
  give("float", (u128)(float)(a >> 1));
  give("signedDouble", (__int128)(double)(x >> 1));
  give("signedFloat", (__int128)(float)(x >> 1));
}

// CPU-bound functions for the metering benchmark. They make no host calls, and each fits in the fuel of one call.
// Volatile variables keep the compiler from optimizing the work away.
#include "nitro.h"

#define COUNT 100000

static unsigned char is_prime[COUNT];
static volatile unsigned input = 24, result;

METHOD(sieve) {
  unsigned primes = 0;
  for (int i = 0; i < COUNT; i++) is_prime[i] = 1;
  for (int i = 2; i < COUNT; i++) {
    if (!is_prime[i]) continue;
    primes++;
    for (int j = 2 * i; j < COUNT; j += i) is_prime[j] = 0;
  }
  result = primes;
}

__attribute__((noinline)) static unsigned fibonacci(unsigned n) {
  return n < 2 ? n : fibonacci(n - 1) + fibonacci(n - 2);
}

METHOD(fib) { result = fibonacci(input); }

METHOD(integers) {
  unsigned x = input;
  for (unsigned i = 0; i < COUNT; i++) x = (x ^ x >> 15) * 0x2c1b3c6d + i;
  result = x;
}

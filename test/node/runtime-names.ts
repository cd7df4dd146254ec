/**
 * The runtime APIs that Node exposes to a program's method, grouped by object. Each has been checked: those
 * that reveal time or randomness are blocked in `src/node/containment/guards/`. Check a new name before adding it here.
 */
export const runtimeNames: Readonly<Record<string, string>> = {
  globalThis: `
    AbortController AbortSignal AggregateError Array ArrayBuffer AsyncDisposableStack Atomics BigInt BigInt64Array
    BigUint64Array Blob Boolean BroadcastChannel Buffer ByteLengthQueuingStrategy CloseEvent CompressionStream
    CountQueuingStrategy Crypto CryptoKey CustomEvent DOMException DataView Date DecompressionStream
    DisposableStack Error ErrorEvent EvalError Event EventTarget File FinalizationRegistry Float16Array
    Float32Array Float64Array FormData Function Headers Infinity Int16Array Int32Array Int8Array Intl Iterator
    JSON Map Math MessageChannel MessageEvent MessagePort NaN Navigator Number Object Performance PerformanceEntry
    PerformanceMark PerformanceMeasure PerformanceObserver PerformanceObserverEntryList PerformanceResourceTiming
    Promise Proxy QuotaExceededError RangeError ReadableByteStreamController ReadableStream
    ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableStreamDefaultController ReadableStreamDefaultReader
    ReferenceError Reflect RegExp Request Response Set SharedArrayBuffer Storage String SubtleCrypto
    SuppressedError Symbol SyntaxError Temporal TextDecoder TextDecoderStream TextEncoder TextEncoderStream
    TransformStream TransformStreamDefaultController TypeError URIError URL URLPattern URLSearchParams Uint16Array
    Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakRef WeakSet WebAssembly WebSocket WritableStream
    WritableStreamDefaultController WritableStreamDefaultWriter atob btoa clearImmediate clearInterval
    clearTimeout console crypto decodeURI decodeURIComponent encodeURI encodeURIComponent escape eval fetch
    isFinite isNaN localStorage navigator parseFloat parseInt performance process queueMicrotask sessionStorage
    setImmediate setInterval setTimeout structuredClone unescape`,
  Date: `UTC now parse`,
  Math: `
    E LN10 LN2 LOG10E LOG2E PI SQRT1_2 SQRT2 abs acos acosh asin asinh atan atan2 atanh cbrt ceil clz32 cos cosh
    exp expm1 f16round floor fround hypot imul log log10 log1p log2 max min pow random round sign sin sinh sqrt
    tan tanh trunc`,
  Atomics: `
    add and compareExchange exchange isLockFree load notify or pause store sub wait waitAsync xor`,
  Intl: `
    Collator DateTimeFormat DisplayNames DurationFormat ListFormat Locale NumberFormat PluralRules
    RelativeTimeFormat Segmenter getCanonicalLocales supportedValuesOf`,
  Temporal: `
    Duration Instant Now PlainDate PlainDateTime PlainMonthDay PlainTime PlainYearMonth ZonedDateTime`,
  'Temporal.Now': `instant plainDateISO plainDateTimeISO plainTimeISO timeZoneId zonedDateTimeISO`,
  process: `
    abort addUncaughtExceptionCaptureCallback allowedNodeEnvironmentFlags arch argv argv0 assert availableMemory
    binding chdir config constrainedMemory cpuUsage cwd debugPort dlopen domain emitWarning env execArgv execPath
    execve exit exitCode features finalization getActiveResourcesInfo getBuiltinModule getegid geteuid getgid
    getgroups getuid hasUncaughtExceptionCaptureCallback hrtime initgroups kill loadEnvFile memoryUsage
    moduleLoadList nextTick openStdin pid platform ppid reallyExit ref release report resourceUsage
    setSourceMapsEnabled setUncaughtExceptionCaptureCallback setegid seteuid setgid setgroups setuid
    sourceMapsEnabled stderr stdin stdout threadCpuUsage title umask unref uptime version versions`,
  performance: `
    clearMarks clearMeasures clearResourceTimings eventLoopUtilization getEntries getEntriesByName
    getEntriesByType mark markResourceTiming measure nodeTiming now onresourcetimingbufferfull
    setResourceTimingBufferSize timeOrigin timerify toJSON`,
  crypto: `
    Certificate Cipher Cipheriv Decipher Decipheriv DiffieHellman DiffieHellmanGroup ECDH Hash Hmac KeyObject Sign
    Verify X509Certificate argon2 argon2Sync checkPrime checkPrimeSync constants createCipher createCipheriv
    createDecipher createDecipheriv createDiffieHellman createDiffieHellmanGroup createECDH createHash createHmac
    createMac createPrivateKey createPublicKey createSecretKey createSign createVerify decapsulate diffieHellman
    encapsulate fips generateKey generateKeyPair generateKeyPairSync generateKeySync generatePrime
    generatePrimeSync getCipherInfo getCiphers getCurves getDiffieHellman getFips getHashes getMacs
    getRandomValues hash hkdf hkdfSync parsePKCS12 pbkdf2 pbkdf2Sync privateDecrypt privateEncrypt prng
    pseudoRandomBytes publicDecrypt publicEncrypt randomBytes randomFill randomFillSync randomInt randomUUID
    randomUUIDv7 rng scrypt scryptSync secureHeapUsed setEngine setFips sign subtle timingSafeEqual verify
    webcrypto`,
  os: `
    EOL arch availableParallelism constants cpus devNull endianness freemem getPriority homedir hostname loadavg
    machine networkInterfaces platform release setPriority tmpdir totalmem type uptime userInfo version`,
}

// glibc's malloc and /proc; see the header.
#include "core/io/heap.h"

#include <malloc.h>
#include <openssl/crypto.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>

namespace causeway::io {
namespace {

std::atomic<std::uint64_t> trims = 0;

// What one thread has allocated for OpenSSL, less what it has freed. A handshake changes that
// thousands of times, so each has a cache line of its own.
struct alignas(64) TlsHeapShare {
    std::atomic<std::int64_t> bytes = 0;
};
// The threads that come after the first 255 all use the last share.
std::array<TlsHeapShare, 256> tls_shares;
std::atomic<std::size_t> tls_shares_taken = 0;

void count_tls_bytes(std::int64_t change) {
    thread_local TlsHeapShare* own = nullptr;
    if (own == nullptr) {
        own = &tls_shares[std::min(tls_shares_taken++, tls_shares.size() - 1)];
    }
    if (own == &tls_shares.back()) {
        own->bytes.fetch_add(change, std::memory_order_relaxed);
    } else {
        own->bytes.store(own->bytes.load(std::memory_order_relaxed) + change,
                         std::memory_order_relaxed);
    }
}

std::uint64_t tls_bytes() {
    std::int64_t sum = 0;
    for (const TlsHeapShare& share : tls_shares) {
        sum += share.bytes.load(std::memory_order_relaxed);
    }
    return static_cast<std::uint64_t>(std::max<std::int64_t>(sum, 0));
}

// With the header of malloc's chunk.
std::int64_t chunk_bytes(void* memory) {
    return static_cast<std::int64_t>(
        memory == nullptr ? 0 : ::malloc_usable_size(memory) + sizeof(std::size_t));
}

void* tls_allocate(std::size_t size, const char*, int) {
    void* const memory = std::malloc(size);
    count_tls_bytes(chunk_bytes(memory));
    return memory;
}

void tls_free(void* memory, const char*, int) {
    count_tls_bytes(-chunk_bytes(memory));
    std::free(memory);
}

void* tls_reallocate(void* memory, std::size_t size, const char*, int) {
    const std::int64_t before = chunk_bytes(memory);
    void* const larger = std::realloc(memory, size);
    if (larger != nullptr) {
        count_tls_bytes(chunk_bytes(larger) - before);
    }
    return larger;
}

std::uint64_t resident_bytes() {
    std::FILE* file = std::fopen("/proc/self/statm", "re");
    if (file == nullptr) {
        return 0;
    }
    unsigned long size = 0;
    unsigned long resident = 0;
    const int read = std::fscanf(file, "%lu %lu", &size, &resident);
    std::fclose(file);
    return read == 2 ? resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)) : 0;
}

}  // namespace

HeapStatus heap_status() {
    const struct mallinfo2 heap = ::mallinfo2();
    return HeapStatus{.resident_bytes = resident_bytes(),
                      .used_bytes = heap.uordblks + heap.hblkhd,
                      .free_bytes = heap.fordblks,
                      .tls_bytes = tls_bytes(),
                      .trims = trims.load(std::memory_order_relaxed)};
}

void count_tls_heap() { ::CRYPTO_set_mem_functions(tls_allocate, tls_reallocate, tls_free); }

void trim_heap() {
    ::malloc_trim(0);
    trims.fetch_add(1, std::memory_order_relaxed);
}

}  // namespace causeway::io

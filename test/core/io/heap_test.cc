#include "core/io/heap.h"

#include <gtest/gtest.h>
#include <openssl/crypto.h>

#include <thread>
#include <vector>

namespace causeway::io {
namespace {

// Counting must begin before any test uses OpenSSL.
const bool kTlsHeapIsCounted = (count_tls_heap(), true);

// There are more threads than the counter has shares.
TEST(Heap, WhatOneThreadAllocatesForTlsAnotherMayFree) {
    ASSERT_TRUE(kTlsHeapIsCounted);
    constexpr std::size_t kBytes = 10'000;
    std::vector<void*> blocks(300);
    const std::uint64_t before = heap_status().tls_bytes;
    for (void*& block : blocks) {
        std::thread([&block] { block = OPENSSL_realloc(OPENSSL_malloc(1), kBytes); }).join();
    }
    EXPECT_GE(heap_status().tls_bytes, before + blocks.size() * kBytes);
    for (void* block : blocks) {
        OPENSSL_free(block);
    }
    EXPECT_EQ(heap_status().tls_bytes, before);
}

}  // namespace
}  // namespace causeway::io

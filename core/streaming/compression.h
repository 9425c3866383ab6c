// The four compressions of record batches. Pure; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "core/streaming/batch.h"

namespace causeway::streaming {

// Memory use depends on `bytes_max`, not on the window or size that the input asks for. Snappy may
// be raw, or framed as Java's clients do it. Errors: kCorrupt, kTooLarge and kUnknownCompression.
[[nodiscard]] tl::expected<std::string, BatchError> inflated(Compression how, std::string_view in,
                                                             std::size_t bytes_max);
// The result is in a form that all of Kafka's clients read.
[[nodiscard]] std::string compressed(Compression how, std::string_view in);
// Precondition: `batch` is what a BatchBuilder has made. Defined in batch.cc, beside the head.
[[nodiscard]] std::string compressed_batch(Compression how, std::string batch);

}  // namespace causeway::streaming

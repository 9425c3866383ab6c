#include "core/streaming/compression.h"

#include <lz4frame.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <memory>

#include "core/base/check.h"
#include "core/base/encoding.h"
#include "core/base/gzip.h"

namespace causeway::streaming {
namespace {

using Inflated = tl::expected<std::string, BatchError>;

constexpr int kGzipWindowBits = 15 + 16;
constexpr std::string_view kXerialMagic{"\x82SNAPPY\0", 8};
constexpr std::size_t kXerialHeadBytes = 16;  // the magic and two versions

// Makes `out` longer, up to one byte beyond the bound. False: it is that long already.
bool grow(std::string& out, std::size_t input_bytes, std::size_t bytes_max) {
    if (out.size() > bytes_max) {
        return false;
    }
    out.resize(std::min(4 * std::max({out.size(), input_bytes, std::size_t{4096}}), bytes_max + 1));
    return true;
}

Inflated cut_to(std::string out, std::size_t size, std::size_t bytes_max) {
    if (size > bytes_max) {
        return tl::unexpected(BatchError::kTooLarge);
    }
    out.resize(size);
    return out;
}

z_stream zlib_reading(std::string_view in) {
    z_stream stream{};
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
    stream.avail_in = static_cast<uInt>(in.size());
    return stream;
}

// One member only: librdkafka reads no more, so its consumers would stop at such a batch.
Inflated from_gzip(std::string_view in, std::size_t bytes_max) {
    z_stream stream = zlib_reading(in);
    CW_CHECK(inflateInit2(&stream, kGzipWindowBits) == Z_OK);
    const std::unique_ptr<z_stream, int (*)(z_stream*)> ender(&stream, inflateEnd);
    std::string out;
    int status = Z_OK;
    while (status == Z_OK) {
        if (stream.total_out == out.size() && !grow(out, in.size(), bytes_max)) {
            return tl::unexpected(BatchError::kTooLarge);
        }
        stream.next_out = reinterpret_cast<Bytef*>(out.data() + stream.total_out);
        stream.avail_out = static_cast<uInt>(out.size() - stream.total_out);
        status = inflate(&stream, Z_NO_FLUSH);
    }
    if (status != Z_STREAM_END || stream.avail_in != 0) {
        return tl::unexpected(BatchError::kCorrupt);
    }
    return cut_to(std::move(out), stream.total_out, bytes_max);
}

Inflated with_snappy_block(std::string out, std::string_view block, std::size_t bytes_max) {
    std::size_t size = 0;
    if (snappy_uncompressed_length(block.data(), block.size(), &size) != SNAPPY_OK) {
        return tl::unexpected(BatchError::kCorrupt);
    }
    const std::size_t at = out.size();
    if (size > bytes_max - at) {
        return tl::unexpected(BatchError::kTooLarge);
    }
    if (size / 32 > block.size()) {  // No element of three bytes stands for more than 64.
        return tl::unexpected(BatchError::kCorrupt);
    }
    out.resize(at + size);
    if (snappy_uncompress(block.data(), block.size(), out.data() + at, &size) != SNAPPY_OK) {
        return tl::unexpected(BatchError::kCorrupt);
    }
    return out;
}

Inflated from_snappy(std::string_view in, std::size_t bytes_max) {
    if (!in.starts_with(kXerialMagic) || in.size() < kXerialHeadBytes) {
        return with_snappy_block({}, in, bytes_max);
    }
    Inflated out;
    for (in.remove_prefix(kXerialHeadBytes); out && !in.empty();) {
        const std::size_t size = from_big_endian(in.substr(0, 4));
        if (4 + size > in.size()) {
            return tl::unexpected(BatchError::kCorrupt);
        }
        out = with_snappy_block(std::move(*out), in.substr(4, size), bytes_max);
        in.remove_prefix(4 + size);
    }
    return out;
}

// The library's own buffers hold two blocks, which the format bounds at 4 MiB.
Inflated from_lz4(std::string_view in, std::size_t bytes_max) {
    LZ4F_dctx* context = nullptr;
    CW_CHECK(LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)) == 0);
    const std::unique_ptr<LZ4F_dctx, std::size_t (*)(LZ4F_dctx*)> ender(
        context, LZ4F_freeDecompressionContext);
    std::string out;
    std::size_t size = 0;
    for (std::size_t wanted = 1; wanted != 0;) {
        if (size == out.size() && !grow(out, in.size(), bytes_max)) {
            return tl::unexpected(BatchError::kTooLarge);
        }
        std::size_t made = out.size() - size;
        std::size_t taken = in.size();
        wanted = LZ4F_decompress(context, out.data() + size, &made, in.data(), &taken, nullptr);
        if (LZ4F_isError(wanted) != 0 || (wanted == 0 ? taken < in.size() : made + taken == 0)) {
            return tl::unexpected(BatchError::kCorrupt);
        }
        size += made;
        in.remove_prefix(taken);
    }
    return cut_to(std::move(out), size, bytes_max);
}

// In one pass the output is the window. A stream would allocate the window that the frame names,
// which is 128 MiB for Java's producer at its highest level.
Inflated from_zstd(std::string_view in, std::size_t bytes_max) {
    std::string out;
    while (grow(out, 2 * in.size(), bytes_max)) {
        const std::size_t size = ZSTD_decompress(out.data(), out.size(), in.data(), in.size());
        if (ZSTD_isError(size) == 0) {
            return cut_to(std::move(out), size, bytes_max);
        }
        if (ZSTD_getErrorCode(size) != ZSTD_error_dstSize_tooSmall) {
            return tl::unexpected(BatchError::kCorrupt);
        }
    }
    return tl::unexpected(BatchError::kTooLarge);
}

std::string to_gzip(std::string_view in) {
    auto out = deflated(in, Deflate::kGzip);
    CW_CHECK(out.has_value());
    return std::move(*out);
}

// Raw, as librdkafka writes it.
std::string to_snappy(std::string_view in) {
    std::size_t size = snappy_max_compressed_length(in.size());
    std::string out(size, '\0');
    CW_CHECK(snappy_compress(in.data(), in.size(), out.data(), &size) == SNAPPY_OK);
    out.resize(size);
    return out;
}

std::string to_lz4(std::string_view in) {
    LZ4F_preferences_t how{};
    how.frameInfo.blockMode = LZ4F_blockIndependent;  // Java reads no other.
    std::string out(LZ4F_compressFrameBound(in.size(), &how), '\0');
    const std::size_t size = LZ4F_compressFrame(out.data(), out.size(), in.data(), in.size(), &how);
    CW_CHECK(LZ4F_isError(size) == 0);
    out.resize(size);
    return out;
}

std::string to_zstd(std::string_view in) {
    std::string out(ZSTD_compressBound(in.size()), '\0');
    const std::size_t size =
        ZSTD_compress(out.data(), out.size(), in.data(), in.size(), ZSTD_CLEVEL_DEFAULT);
    CW_CHECK(ZSTD_isError(size) == 0);
    out.resize(size);
    return out;
}

}  // namespace

Inflated inflated(Compression how, std::string_view in, std::size_t bytes_max) {
    switch (how) {
        case Compression::kNone:
            return cut_to(std::string(in), in.size(), bytes_max);
        case Compression::kGzip:
            return from_gzip(in, bytes_max);
        case Compression::kSnappy:
            return from_snappy(in, bytes_max);
        case Compression::kLz4:
            return from_lz4(in, bytes_max);
        case Compression::kZstd:
            return from_zstd(in, bytes_max);
    }
    return tl::unexpected(BatchError::kUnknownCompression);
}

std::string compressed(Compression how, std::string_view in) {
    switch (how) {
        case Compression::kNone:
            break;
        case Compression::kGzip:
            return to_gzip(in);
        case Compression::kSnappy:
            return to_snappy(in);
        case Compression::kLz4:
            return to_lz4(in);
        case Compression::kZstd:
            return to_zstd(in);
    }
    return std::string(in);
}

}  // namespace causeway::streaming

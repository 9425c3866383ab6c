// A backup as one run of bytes, written and read from front to back, so that a file and a pipe are
// the same (docs/formats/backup.md). No piece is handed on before its checksum holds. Pure: the
// bytes go and come by functions of the caller's.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/admin/backup/manifest.h"

struct evp_md_ctx_st;

namespace causeway::backup {

inline constexpr std::size_t kFrameBytesMax = 32U << 20;
// The last bytes of a backup that is whole.
inline constexpr std::string_view kEndMark = "\nend of backup\n";

using Write = std::function<Result<>(std::string_view bytes)>;
// Reads `size` bytes; fewer only at the end of the input.
using Read = std::function<Result<std::string>(std::size_t size)>;

// Sizes and SHA-256 of parts, from their pieces.
class PartSums {
public:
    PartSums();
    void add(const std::string& part, std::string_view piece, bool last);
    [[nodiscard]] const Manifest& manifest() const { return manifest_; }

private:
    std::shared_ptr<evp_md_ctx_st> digest_;
    std::uint64_t bytes_ = 0;
    Manifest manifest_;
};

// begin(), then the pieces of each of parts_of(head), then end(). Errors are those of `write`.
class ArchiveWriter {
public:
    explicit ArchiveWriter(Write write) : write_(std::move(write)) {}
    Result<> begin(const Head& head);
    Result<> add(const std::string& part, std::string_view piece, bool last);
    Result<> end();
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
    Result<> frame(char kind, std::string_view payload);
    Result<> put(std::string_view bytes);

    Write write_;
    PartSums sums_;
    std::uint64_t checksum_ = 0;
    std::uint64_t bytes_ = 0;
};

// Errors name the backup, the byte and the part.
class ArchiveReader {
public:
    // Effect: reads the head. `name` is for errors.
    static Result<ArchiveReader> open(std::string name, Read read);
    [[nodiscard]] const Head& head() const { return head_; }

    using Take =
        std::function<Result<>(const std::string& part, std::string_view piece, bool last)>;
    // Effect: gives `take` every piece, then compares the manifest. Only success says that the
    // backup is whole. Call it only once.
    Result<Manifest> read_all(const Take& take);

private:
    struct Frame {
        char kind = 0;
        std::string payload;
    };
    ArchiveReader(std::string name, Read read) : name_(std::move(name)), read_(std::move(read)) {}
    Result<Frame> frame(std::string_view kinds, const std::string& where);
    Result<std::string> get(std::size_t size, const std::string& where);
    [[nodiscard]] tl::unexpected<Error> broken(std::string_view how, std::uint64_t at,
                                               const std::string& where) const;

    std::string name_;
    Read read_;
    Head head_;
    std::uint64_t checksum_ = 0;
    std::uint64_t bytes_ = 0;
};

}  // namespace causeway::backup

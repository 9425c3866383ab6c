// The port through which one loop reads the files that the hub stores (docs/devices/files.md), on
// any node. No read passes the log, and nothing is cached here. Each callback is called once, on
// the same loop, and never from inside the function that was given it. That loop only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <absl/functional/any_invocable.h>
#include <tl/expected.hpp>

namespace causeway::files {

inline constexpr std::uint64_t kFileBytesMax = std::uint64_t{1} << 30;
inline constexpr std::uint32_t kBlockBytes = 256U << 10;  // of every block but a file's last one

// No two files of a hub ever have the same id, even if they have the same name. It is never 0.
using FileId = std::uint64_t;

inline constexpr std::string_view kNameForm = "must be 1 to 128 of A-Z a-z 0-9 _ . : -";
// Returns whether the name has kNameForm, and is neither "." nor "..".
[[nodiscard]] bool is_file_name(std::string_view name);

// A stored file. Nothing of it ever changes.
struct File {
    FileId id = 0;
    std::string name;
    std::uint64_t size = 0;  // at least 1
    std::string sha256;      // in lower-case hexadecimal
    std::string md5;         // in lower-case hexadecimal
    std::string key;         // 32 random bytes that sign the file's URLs; the API never shows them
    std::uint64_t created_ms = 0;

    [[nodiscard]] std::uint32_t block_count() const {
        return static_cast<std::uint32_t>((size + kBlockBytes - 1) / kBlockBytes);
    }
    // Precondition: the file has that block.
    [[nodiscard]] std::uint64_t block_size(std::uint32_t index) const {
        return std::min<std::uint64_t>(kBlockBytes, size - (std::uint64_t{index} * kBlockBytes));
    }
};

enum class ReadError : std::uint8_t {
    kNotFound,     // The file was deleted, never existed, or is still being uploaded.
    kUnavailable,  // The file's set has not answered within 3 s. Asking again may help.
};
template <typename Value>
using Read = tl::expected<Value, ReadError>;

// The bytes of one block. Any thread may share them.
using Block = std::shared_ptr<const std::string>;

class Reader {
public:
    using TakeFile = absl::AnyInvocable<void(Read<File> file)>;
    using TakeBlock = absl::AnyInvocable<void(Read<Block> block)>;

    Reader() = default;
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;
    virtual ~Reader() = default;

    virtual void find(std::string_view name, TakeFile take) = 0;
    virtual void find(FileId id, TakeFile take) = 0;
    // Reads the block with this index. One beyond the file's end is kNotFound. The caller bounds
    // how many reads are in flight.
    virtual void read_block(FileId id, std::uint32_t index, TakeBlock take) = 0;
};

}  // namespace causeway::files

// The archive that turns a description (flat.h) into bytes, or into their size. Its functions are
// the words that descriptions are made of; names and other texts are for docs/formats only. Pure;
// any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/bytes.h"
#include "core/base/flat.h"

namespace causeway::flat {

// A sink that appends to a string, which is complete once the sink is destroyed. Small fields are
// buffered, since a string's append costs more than they do; a large payload is not.
class Append {
public:
    explicit Append(std::string& out) : out_(out) {}
    ~Append() { flush(); }
    Append(const Append&) = delete;
    Append& operator=(const Append&) = delete;

    void byte(std::uint8_t value) {
        char* at = room(1);
        *at = static_cast<char>(value);
        end_ = at + 1;
    }
    void raw(std::string_view bytes) {
        if (bytes.size() > kGatheredBytesMax) {
            flush();
            out_.append(bytes);
        } else if (!bytes.empty()) {
            char* at = room(bytes.size());
            end_ = at + bytes.size();
            std::memcpy(at, bytes.data(), bytes.size());
        }
    }
    void varint(std::uint64_t value) {
        char* at = room(kVarintBytesMax);
        for (; value >= 0x80; value >>= 7) {
            *at++ = static_cast<char>(value | 0x80);
        }
        *at = static_cast<char>(value);
        end_ = at + 1;
    }

private:
    static constexpr std::size_t kVarintBytesMax = 10;
    static constexpr std::size_t kGatheredBytesMax = 128;

    char* room(std::size_t size) {
        if (end_ > gathered_ + sizeof(gathered_) - size) [[unlikely]] {
            flush();
        }
        return end_;
    }
    [[gnu::noinline]] void flush() {
        if (end_ != gathered_) {
            out_.append(gathered_, end_ - gathered_);
            end_ = gathered_;
        }
    }

    std::string& out_;
    char gathered_[2 * kGatheredBytesMax];
    char* end_ = gathered_;
};

// A sink that only counts the bytes.
struct Count {
    std::size_t size = 0;
    void byte(std::uint8_t) { ++size; }
    void raw(std::string_view bytes) { size += bytes.size(); }
    void varint(std::uint64_t value) {
        for (++size; value >= 0x80; value >>= 7) {
            ++size;
        }
    }
};

// A sink into memory that is large enough. It takes no varint, so a record's size is fixed.
struct Overwrite {
    char* at;
    void byte(std::uint8_t value) { *at++ = static_cast<char>(value); }
    void raw(std::string_view bytes) {
        std::memcpy(at, bytes.data(), bytes.size());
        at += bytes.size();
    }
};

// Stands in for the format level of records that are the same at every level.
struct NoLevel {};

template <typename Sink, typename Level = NoLevel>
class Writer {
public:
    explicit Writer(Sink& sink, Level level = {}) : sink_(sink), level_(level) {}

    // Unsigned LEB128.
    void varint(const char*, auto value) { sink_.varint(integer_of(value)); }
    // Little-endian, as wide as the member's type.
    void fixed(const char*, auto value) {
        const auto integer = integer_of(value);
        if constexpr (sizeof(integer) == 1) {
            sink_.byte(integer);
        } else {
            sink_.raw({reinterpret_cast<const char*>(&integer), sizeof(integer)});
        }
    }
    // A fixed integer that a reader insists on, such as a version.
    void constant(const char* name, auto value) { fixed(name, value); }
    void boolean(const char*, bool value) { sink_.byte(value ? 1 : 0); }
    // One byte made of flat::bits(). Other bits are written as 0 and ignored.
    template <typename... Part>
    void packed(Part... parts) {
        static_assert((Part::kMask + ...) == (Part::kMask | ...), "bits overlap");
        static_assert((Part::kMask | ...) <= 0xFF, "bits beyond the byte");
        sink_.byte(static_cast<std::uint8_t>(
            (((static_cast<unsigned>(parts.value) << Part::kShift) & Part::kMask) | ...)));
    }

    // A varint size and the bytes.
    void string(const char*, std::string_view value) {
        sink_.varint(value.size());
        sink_.raw(value);
    }
    void string(const char* name, const SharedBytes& value) { string(name, value.view()); }
    // Bytes up to the end of the record.
    void rest(const char*, std::string_view value) { sink_.raw(value); }
    // A string of another codec: encode(value) makes it, decode(bytes, value) may refuse it.
    void embedded(const char* name, const auto& value, auto encode, auto /*decode*/) {
        string(name, encode(value));
    }

    // A varint count and the items, each a flat::element() or as describe(item) says. A reader
    // refuses more than `count_max`. An item takes at least one byte.
    void list(const char*, const auto& items, std::size_t /*count_max*/, auto describe) {
        sink_.varint(items.size());
        for (const auto& item : items) {
            describe(item);
        }
    }
    void list(const char* name, const auto& items, std::size_t count_max) {
        list(name, items, count_max, [this](const auto& item) { element(*this, item); });
    }
    // The flat::Kinds byte of the record that the variant holds, followed by that record.
    void choice(const char*, const auto& variant, const auto& kinds) {
        std::visit(
            [this, &kinds](const auto& record) {
                sink_.byte(kinds.number_of(record));
                fields(*this, record);
            },
            variant);
    }

    // Fields that are present only if `there`, which earlier fields decide.
    void when(const char*, bool there, auto describe) {
        if (there) {
            describe();
        }
    }
    // The flat::element() in an optional or a unique_ptr, present only if `there`.
    void optional(const char*, bool there, const auto& holder) {
        if (there) {
            element(*this, *holder);
        }
    }
    // A condition that a reader checks on the fields so far: a bool, or a function if costly.
    void check(const char*, const auto& /*holds*/) {}

    // since(), appended() and trailing() stand at the end of a record. A reader takes their fields
    // if bytes are left, and otherwise leaves the members as they are.

    // Fields that were added at `level`. Below it the record has the bytes it had without them.
    void since(std::uint32_t level, auto describe) { when("", reaches(level), describe); }
    // Fields that every level writes, but that the oldest records lack.
    void appended(auto describe) { describe(); }
    // Fields that are left out unless `written`. No field can follow them.
    void trailing(const char*, bool written, auto describe) { when("", written, describe); }

    // flat::tag()s up to the record's end: u8 number, varint size, fields. A reader takes them in
    // any order, skips unknown ones, and reads truncated fields inside one as empty.
    void tags(const auto&... all) { (put_tag(all), ...); }

    // Whether the record is written at `level` or above; true for every other archive.
    [[nodiscard]] bool reaches(std::uint32_t level) const {
        static_assert(!std::is_same_v<Level, NoLevel>,
                      "this record has fields of a level: say at which level it is written");
        return level_ >= level;
    }

private:
    void put_tag(const auto& one) {
        if (one.written) {
            Count count;
            Writer<Count, Level> counter(count, level_);
            one.describe(counter);
            sink_.byte(one.number);
            sink_.varint(count.size);
            one.describe(*this);
        }
    }

    Sink& sink_;
    [[no_unique_address]] Level level_;
};

// Effect: appends the record as it is at `level`.
template <typename T, typename Level = NoLevel>
void write(const T& record, std::string& out, Level level = {}) {
    Append sink(out);
    Writer writer(sink, level);
    fields(writer, record);
}

// Returns `prefix` followed by the record, which is how a query travels as the key of a record.
[[nodiscard]] std::string prefixed(std::string_view prefix, const auto& record) {
    std::string bytes(prefix);
    flat::write(record, bytes);
    return bytes;
}

// How many bytes write() appends.
template <typename T, typename Level = NoLevel>
[[nodiscard]] std::size_t size_of(const T& record, Level level = {}) {
    Count count;
    Writer counter(count, level);
    fields(counter, record);
    return count.size;
}

}  // namespace causeway::flat

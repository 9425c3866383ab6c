// The archive that turns bytes into the values of a description (flat.h); flat_writer.h explains
// its words. Like the ByteReader under it, it never reads past its input, fails once and then gives
// zeros. Pure; any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/encoding.h"
#include "core/base/flat.h"

namespace causeway::flat {

// What is refused besides short input and a description's own checks. It is part of a format:
// replicas that run different programs must agree on which bytes are a command.
enum class Refuse : std::uint8_t {
    kNothingMore,  // a varint too large for its member loses its high bits; a bool is "not 0"
    kOverflow,     // a varint too large for its member
    kOutOfRange,   // a varint too large for its member, and a bool above 1
};

// ByteReader::varint() with a fast path for varints of one byte.
[[gnu::always_inline]] inline std::uint64_t take_varint(ByteReader& in) {
    return !in.at_end() && static_cast<std::uint8_t>(in.rest().front()) < 0x80 ? in.u8()
                                                                               : in.varint();
}
[[gnu::always_inline]] inline std::string_view take_string(ByteReader& in) {
    return in.raw(take_varint(in));
}

template <Refuse Refuses>
class Reader {
public:
    // `owner` holds the bytes of `in`. Members of type SharedBytes need it: they become its slices.
    explicit Reader(ByteReader& in, const SharedBytes* owner = nullptr) : in_(in), owner_(owner) {}

    template <typename T>
    void varint(const char*, T& value) {
        const std::uint64_t wide = take_varint(in_);
        if constexpr (Refuses != Refuse::kNothingMore && sizeof(T) < sizeof(wide)) {
            check("", wide <= std::numeric_limits<Integer<T>>::max());
        }
        value = static_cast<T>(static_cast<Integer<T>>(wide));
    }
    template <typename T>
    void fixed(const char*, T& value) {
        value = static_cast<T>(in_.fixed<Integer<T>>());
    }
    template <typename T>
    void constant(const char*, T value) {
        check("", in_.fixed<T>() == value);
    }
    void boolean(const char*, bool& value) {
        const std::uint8_t byte = in_.u8();
        check("", Refuses != Refuse::kOutOfRange || byte <= 1);
        value = byte != 0;
    }
    template <unsigned... Mask, typename... T>
    void packed(Bits<Mask, T>... parts) {
        const unsigned byte = in_.u8();
        ((parts.value = static_cast<T>((byte & Mask) >> Bits<Mask, T>::kShift)), ...);
    }

    void string(const char*, std::string_view& value) { value = take_string(in_); }
    void string(const char*, std::string& value) { value = take_string(in_); }
    void string(const char*, SharedBytes& value) {
        CW_CHECK(owner_ != nullptr);
        const std::string_view part = take_string(in_);
        value = part.empty() ? SharedBytes() : owner_->slice_of(part);
    }
    void rest(const char*, std::string_view& value) { value = in_.raw(in_.rest().size()); }
    void embedded(const char*, auto& value, auto /*encode*/, auto decode) {
        check("", decode(take_string(in_), value));
    }

    template <typename List>
    void list(const char*, List& items, std::size_t count_max, auto describe) {
        std::size_t count = take_varint(in_);
        if (!items.empty()) {
            items.clear();
        }
        if (count > count_max || count > in_.rest().size()) {
            in_.fail();
            return;
        }
        if constexpr (requires { items.reserve(count); }) {
            if (count > items.capacity()) {
                items.reserve(
                    std::min(count, kReserveBytesMax / sizeof(typename List::value_type)));
            }
        }
        for (; count != 0 && !in_.failed(); --count) {
            describe(items.emplace_back());
        }
    }
    void list(const char* name, auto& items, std::size_t count_max) {
        list(name, items, count_max, [this](auto& item) { element(*this, item); });
    }
    void choice(const char*, auto& variant, const auto& kinds) {
        check("", kinds.make(in_.u8(), variant, [this](auto& record) { fields(*this, record); }));
    }

    void when(const char*, bool there, auto describe) {
        if (there) {
            describe();
        }
    }
    template <typename T>
    void optional(const char*, bool there, std::optional<T>& holder) {
        holder.reset();
        if (there) {
            element(*this, holder.emplace());
        }
    }
    template <typename T>
    void optional(const char*, bool there, std::unique_ptr<T>& holder) {
        holder = there ? std::make_unique<T>() : nullptr;
        if (there) {
            element(*this, *holder);
        }
    }
    void check(const char*, bool holds) {
        if (!holds) [[unlikely]] {
            in_.fail();
        }
    }
    void check(const char*, auto holds) { check("", holds()); }

    void since(std::uint32_t /*level*/, auto describe) { appended(describe); }
    void appended(auto describe) { when("", !in_.at_end(), describe); }
    void trailing(const char*, bool /*written*/, auto describe) { appended(describe); }
    void tags(const auto&... all) {
        while (!in_.at_end()) {
            const std::uint8_t number = in_.u8();
            ByteReader bytes(take_string(in_));
            Reader inner(bytes, owner_);
            ((all.number == number ? all.describe(inner) : void()), ...);
        }
    }
    [[nodiscard]] static bool reaches(std::uint32_t /*level*/) { return true; }

private:
    // The most that a list reserves on its count alone. It grows further as items are read.
    static constexpr std::size_t kReserveBytesMax = std::size_t{1} << 20;

    ByteReader& in_;
    const SharedBytes* owner_;
};

// Effect: takes a record off the front of `in`; its views point into the input. Returns false for
// invalid bytes; then `in` has failed and `record` may be filled in part.
template <Refuse Refuses, typename T>
[[gnu::flatten]] bool read(ByteReader& in, T& record) {
    // Nothing else can point to a local copy of the reader, so it stays in registers.
    ByteReader local = in;
    Reader<Refuses> reader(local);
    fields(reader, record);
    in = local;
    return !in.failed();
}

// Reads a record from the front of `bytes` and ignores the rest. False: it is invalid.
template <Refuse Refuses, typename T>
[[gnu::flatten]] bool read(std::string_view bytes, T& record) {
    ByteReader in(bytes);
    return read<Refuses>(in, record);
}

// As read() with Refuse::kOverflow, but does not inline the descriptions into one large function.
bool read_large(ByteReader& in, auto& record) {
    Reader<Refuse::kOverflow> reader(in);
    fields(reader, record);
    return !in.failed();
}

bool read_large(std::string_view bytes, auto& record) {
    ByteReader in(bytes);
    return read_large(in, record);
}

// Reads what prefixed() wrote. Nothing: `bytes` begin otherwise, or the record is invalid.
template <typename T, Refuse Refuses = Refuse::kOverflow>
std::optional<T> read_prefixed(std::string_view prefix, std::string_view bytes) {
    if (!bytes.starts_with(prefix)) {
        return std::nullopt;
    }
    ByteReader in(bytes.substr(prefix.size()));
    Reader<Refuses> reader(in);
    T record;
    fields(reader, record);
    return in.failed() ? std::nullopt : std::optional<T>(std::move(record));
}

// Reads a record that must fill `bytes` exactly. False: it is invalid, or bytes are left.
template <typename T>
[[gnu::flatten]] bool read_exactly(std::string_view bytes, T& record) {
    ByteReader in(bytes);
    return read<Refuse::kOutOfRange>(in, record) && in.at_end();
}

}  // namespace causeway::flat

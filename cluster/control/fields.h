// Tagged fields, the one shape of everything the control group writes: varint tag, varint length,
// bytes. A number is its varint inside those bytes, so that a reader skips what it does not know.
// archives.h writes and reads them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/encoding.h"

namespace causeway::control {

struct Field {
    std::uint64_t tag = 0;
    std::string_view bytes;

    // False: not exactly one number.
    [[nodiscard]] bool number(std::uint64_t& out) const {
        ByteReader reader(bytes);
        out = reader.varint();
        return reader.done();
    }
    // False also above what T holds.
    template <typename T>
    [[nodiscard]] bool integer(T& out) const {
        std::uint64_t wide = 0;
        if (!number(wide) || wide > static_cast<T>(~T{0})) {
            return false;
        }
        out = static_cast<T>(wide);
        return true;
    }
    [[nodiscard]] bool flag(bool& out) const {
        std::uint64_t value = 0;
        const bool sound = number(value) && value <= 1;
        out = value == 1;
        return sound;
    }
    // Of an enum of one byte. The value may be one that has no name.
    template <typename Enum>
    [[nodiscard]] bool choice(Enum& out) const {
        std::uint8_t value = 0;
        const bool sound = integer(value);
        out = static_cast<Enum>(value);
        return sound;
    }
    template <typename Id>
    [[nodiscard]] bool id(Id& out) const {
        typename Id::rep value{};
        if (!integer(value)) {
            return false;
        }
        out = Id(value);
        return true;
    }
};

enum class Took : std::uint8_t { kYes, kUnknown, kBad };
constexpr Took took(bool sound) { return sound ? Took::kYes : Took::kBad; }

}  // namespace causeway::control

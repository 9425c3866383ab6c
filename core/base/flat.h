// Records that are described once. A description is a function that names a record's fields to an
// archive, in the order of their bytes:
//
//   void fields(auto& a, flat::Is<Release> auto& v) {
//       a.varint("epoch", v.epoch);
//       a.fixed("packet id", v.packet_id);
//   }
//
// The archive decides what comes of it: bytes or their size (flat_writer.h, which also explains
// each word of a description), values (flat_reader.h), or a table of docs/formats (test/formats).
// This header has what descriptions themselves need. Only the source files of codecs include any of
// it. Pure; any thread.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>
#include <variant>

namespace causeway::flat {

// A record is const when it is written, so a description cannot change it by mistake.
template <typename T, typename Record>
concept Is = std::is_same_v<const T, const Record>;

// The bound of a list that only the size of its record limits.
inline constexpr std::size_t kAnyCount = ~std::size_t{0};

// The plain integer behind an integer, an enumerator or a Tagged.
template <typename T>
constexpr auto integer_of(T value) {
    if constexpr (std::is_enum_v<T>) {
        return static_cast<std::underlying_type_t<T>>(value);
    } else if constexpr (std::is_class_v<T>) {
        return value.value();
    } else {
        return value;
    }
}
template <typename T>
using Integer = decltype(integer_of(T{}));

// A value that is kept in the adjacent bits `Mask` of a byte.
template <unsigned Mask, typename T>
struct Bits {
    static constexpr unsigned kMask = Mask;
    static constexpr int kShift = std::countr_zero(Mask);
    const char* name;
    T& value;
};
template <unsigned Mask, typename T>
constexpr Bits<Mask, T> bits(const char* name, T& value) {
    return {name, value};
}

// Fields that follow a tag number and their size. `describe` takes an archive.
template <typename Describe>
struct Tag {
    std::uint8_t number;
    bool written;
    Describe describe;
};
template <typename Describe>
Tag<Describe> tag(std::uint8_t number, bool written, Describe describe) {
    return {number, written, describe};
}

// The byte that announces a record of type T. A number is never given another meaning.
template <typename T>
struct Kind {
    template <typename Number>
    constexpr Kind(Number byte, const char* title)
        : number(static_cast<std::uint8_t>(byte)), name(title) {}
    std::uint8_t number;
    const char* name;
};

// All records that may stand in one place.
template <typename... T>
struct Kinds : Kind<T>... {
    constexpr explicit Kinds(Kind<T>... kinds) : Kind<T>(kinds)... {}

    template <typename Record>
    [[nodiscard]] constexpr std::uint8_t number_of(const Record&) const {
        return Kind<Record>::number;
    }
    [[nodiscard]] constexpr bool has(std::uint8_t byte) const {
        return ((Kind<T>::number == byte) || ...);
    }
    // Effect: makes `variant`, which may be optional, an empty record of that kind and calls
    // take(record). False: there is no such kind.
    template <typename Variant, typename Take>
    bool make(std::uint8_t byte, Variant& variant, Take take) const {
        return ((Kind<T>::number == byte && (take(emplace<T>(variant)), true)) || ...);
    }

private:
    template <typename Record, typename... Any>
    static Record& emplace(std::variant<Any...>& variant) {
        return variant.template emplace<Record>();
    }
    template <typename Record, typename Variant>
    static Record& emplace(std::optional<Variant>& variant) {
        return *std::get_if<Record>(&variant.emplace(std::in_place_type<Record>));
    }
};

// An item of a list, or what an optional holds: a varint, a string or a described record.
template <typename Archive, typename T>
void element(Archive& a, T& value) {
    if constexpr (std::is_integral_v<T>) {
        a.varint("", value);
    } else if constexpr (std::is_convertible_v<T&, std::string_view>) {
        a.string("", value);
    } else {
        fields(a, value);
    }
}

}  // namespace causeway::flat

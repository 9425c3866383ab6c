// The archives for records of tagged fields (fields.h). As in core/base/flat.h, a record has one
// description; here each field has a tag, and its form follows from its type: a number, a flag,
// text or another record. Names are for docs/formats only. For all modules of cluster/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "cluster/control/fields.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"

namespace causeway::control {

template <typename T>
inline constexpr bool kIsNumber =
    std::is_integral_v<T> || std::is_enum_v<T> || requires { typename T::rep; };

// Writes to a flat::Append, or counts with a flat::Count. It counts a nested record first.
template <typename Sink>
class TaggedWriter {
public:
    explicit TaggedWriter(Sink& sink) : sink_(sink) {}

    void field(std::uint64_t tag, const char*, const auto& value) {
        flat::Count count;
        TaggedWriter<flat::Count>(count).write_bare_value(value);
        sink_.varint(tag);
        sink_.varint(count.size);
        write_bare_value(value);
    }
    void unless_zero(std::uint64_t tag, const char* name, std::uint64_t value) {
        if (value != 0) {
            field(tag, name, value);
        }
    }
    // Writes an optional, unless it is empty.
    void maybe(std::uint64_t tag, const char* name, const auto& value) {
        if (value) {
            field(tag, name, *value);
        }
    }
    // Writes a field in another codec. `encode` returns its bytes, and `decode` may refuse them.
    void embedded(std::uint64_t tag, const char* name, const auto& value, auto encode,
                  auto /*decode*/) {
        field(tag, name, encode(value));
    }
    // Writes one field with this tag for each item. A reader refuses more than `count_max`.
    void repeated(std::uint64_t tag, const char* name, const auto& items,
                  std::size_t /*count_max*/) {
        for (const auto& item : items) {
            field(tag, name, item);
        }
    }
    // Writes one field for each value of a map. Readers take key_of(value) as its unique key.
    void values(std::uint64_t tag, const char* name, const auto& map, std::size_t /*count_max*/,
                auto /*key_of*/) {
        for (const auto& entry : map) {
            field(tag, name, entry.second);
        }
    }
    // Writes one field for each pair of key and value. The pair must have a description.
    void entries(std::uint64_t tag, const char* name, const auto& map, std::size_t count_max) {
        repeated(tag, name, map, count_max);
    }
    // Writes fields that were added at `level`. `written` must be false below that level.
    void since(std::uint32_t /*level*/, bool written, auto describe) {
        if (written) {
            describe();
        }
    }
    // Writes the fields that a reader did not know, as they came. Call it last.
    void unknown(const std::string& extra) { sink_.raw(extra); }

    template <typename T>
    void write_bare_value(const T& value) {
        if constexpr (kIsNumber<T>) {
            sink_.varint(flat::integer_of(value));
        } else if constexpr (std::is_same_v<T, std::string>) {
            sink_.raw(value);
        } else {
            fields(*this, value);
        }
    }

private:
    Sink& sink_;
};

void write_tagged(const auto& record, std::string& out) {
    flat::Append sink(out);
    TaggedWriter<flat::Append>(sink).write_bare_value(record);
}

[[nodiscard]] std::string encode_tagged(const auto& record) {
    std::string bytes;
    write_tagged(record, bytes);
    return bytes;
}

// Fills the members whose tags are in `bytes`. Returns false if the bytes are damaged.
template <typename T>
bool read_tagged(std::string_view bytes, T& record);

// Decodes one field into the member that the record's description names for its tag.
class TaggedReader {
public:
    // `whole` holds the field's bytes including its tag and size.
    TaggedReader(const Field& field, std::string_view whole)
        : field_(field), encoded_field_(whole) {}
    [[nodiscard]] bool failed() const { return decode_outcome_ == Took::kBad; }

    void field(std::uint64_t tag, const char*, auto& value) {
        if (tag == field_.tag) {
            decode_outcome_ = took(decode_value(value));
        }
    }
    void unless_zero(std::uint64_t tag, const char* name, auto& value) { field(tag, name, value); }
    void maybe(std::uint64_t tag, const char*, auto& value) {
        if (tag == field_.tag) {
            decode_outcome_ = took(decode_value(value.emplace()));
        }
    }
    void embedded(std::uint64_t tag, const char*, auto& value, auto /*encode*/, auto decode) {
        if (tag == field_.tag) {
            decode_outcome_ = took(decode(field_.bytes, value));
        }
    }
    void repeated(std::uint64_t tag, const char*, auto& items, std::size_t count_max) {
        if (tag == field_.tag) {
            decode_outcome_ = took(items.size() < count_max && decode_value(items.emplace_back()));
        }
    }
    template <typename Map>
    void values(std::uint64_t tag, const char*, Map& map, std::size_t count_max, auto key_of) {
        if (tag == field_.tag) {
            typename Map::mapped_type value;
            const bool sound = map.size() < count_max && decode_value(value);
            auto key = key_of(value);
            decode_outcome_ = took(sound && map.emplace(std::move(key), std::move(value)).second);
        }
    }
    template <typename Map>
    void entries(std::uint64_t tag, const char*, Map& map, std::size_t count_max) {
        if (tag == field_.tag) {
            std::pair<typename Map::key_type, typename Map::mapped_type> entry;
            decode_outcome_ = took(map.size() < count_max && decode_value(entry) &&
                                   map.emplace(std::move(entry)).second);
        }
    }
    void since(std::uint32_t /*level*/, bool /*written*/, auto describe) { describe(); }
    void unknown(std::string& extra) const {
        if (decode_outcome_ == Took::kUnknown) {
            extra.append(encoded_field_);
        }
    }

private:
    template <typename T>
    bool decode_value(T& value) const {
        if constexpr (std::is_same_v<T, bool>) {
            return field_.flag(value);
        } else if constexpr (std::is_integral_v<T>) {
            return field_.integer(value);
        } else if constexpr (std::is_enum_v<T>) {
            return field_.choice(value);
        } else if constexpr (kIsNumber<T>) {
            return field_.id(value);
        } else if constexpr (std::is_same_v<T, std::string>) {
            value = field_.bytes;
            return true;
        } else {
            return read_tagged(field_.bytes, value);
        }
    }

    const Field& field_;
    std::string_view encoded_field_;
    Took decode_outcome_ = Took::kUnknown;
};

template <typename T>
bool read_tagged(std::string_view bytes, T& record) {
    ByteReader in(bytes);
    while (!in.at_end()) {
        const char* from = in.rest().data();
        const Field field{flat::take_varint(in), flat::take_string(in)};
        if (in.failed()) {
            return false;
        }
        TaggedReader reader(field, {from, in.rest().data()});
        fields(reader, record);
        if (reader.failed()) {
            return false;
        }
    }
    return true;
}

}  // namespace causeway::control

// Message::attributes of a queue message: { string name, string type, string value }. The types are
// those of SQS: String, Number or Binary, perhaps with a dot and a word of the app's. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "core/base/encoding.h"

namespace causeway::mq {

struct Attribute {
    std::string_view name;
    std::string_view type;
    std::string_view value;
};

inline void append(const Attribute& attribute, std::string& attributes) {
    ByteWriter out(attributes);
    out.string(attribute.name);
    out.string(attribute.type);
    out.string(attribute.value);
}

// Takes one attribute off the front of `in`; false at the end.
inline bool next_attribute(ByteReader& in, Attribute& out) {
    out = Attribute{in.string(), in.string(), in.string()};
    return !in.failed();
}

// Returns the value of the attribute `name`; empty if there is none.
inline std::string_view attribute_of(std::string_view attributes, std::string_view name) {
    Attribute one;
    for (ByteReader in(attributes); !in.at_end() && next_attribute(in, one);) {
        if (one.name == name) {
            return one.value;
        }
    }
    return {};
}

}  // namespace causeway::mq

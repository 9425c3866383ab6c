// Writes tagged fields by hand, such as those that a later version would add.
#pragma once

#include "cluster/control/fields.h"

namespace causeway::control {

class FieldWriter {
public:
    void number(std::uint64_t tag, std::uint64_t value) {
        std::string bytes;
        ByteWriter(bytes).varint(value);
        text(tag, bytes);
    }
    void text(std::uint64_t tag, std::string_view bytes) {
        ByteWriter writer(out_);
        writer.varint(tag);
        writer.string(bytes);
    }
    // Fields that were read and not understood, as they came.
    void fields(std::string_view bytes) { out_.append(bytes); }
    [[nodiscard]] std::string take() { return std::move(out_); }

private:
    std::string out_;
};

}  // namespace causeway::control

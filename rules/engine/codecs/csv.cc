// Lines of separated values.
#include "core/base/csv.h"

#include <utility>

#include "core/base/text.h"
#include "rules/engine/codecs/codec.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

class Csv final : public Codec {
public:
    explicit Csv(CsvLayout layout) : layout_(std::move(layout)) {}

    Value decode(Machine& machine, std::string_view bytes, std::string_view) const override {
        ValueBuilder made(machine);
        bool good = machine.charge(bytes.size() / 16) && made.open_array();
        std::vector<std::string> fields;
        for (bytes = without_mark(bytes); good && !bytes.empty();) {
            if (!take_csv_record(bytes, layout_.separator, fields)) {
                return undecodable(machine, "CSV", "a quote is not closed");
            }
            good = (fields.size() == 1 && fields[0].empty()) || add_line(machine, fields, made);
        }
        if (!good || !made.close() || layout_.lines) {
            return made.result();
        }
        return made.result().items().size() == 1
                   ? made.result().items()[0]
                   : undecodable(machine, "single line of CSV",
                                 "for several, give the schema \"lines\": true");
    }

    Value encode(Machine& machine, const Value& value, std::string_view) const override {
        const auto lines = layout_.lines ? want_array(machine, value) : std::span(&value, 1);
        std::string out;
        for (const Value& line : lines.value_or(std::span<const Value>{})) {
            append_line(machine, line, out);
            out += layout_.lines ? "\n" : "";
        }
        return value_of_text(machine, out);
    }

private:
    // "007" and "+49171" stay text, since they are more likely ids than numbers. So do too many
    // digits.
    static Value field_value(Machine& machine, std::string_view field) {
        const bool padded = field.size() > 1 && field[0] == '0' && field[1] != '.';
        const Value number = padded || field.starts_with('+') ? Value{} : number_of(field);
        if (number.is(Type::kInteger) ||
            (!number.undefined() && field.find_first_of(".eE") != std::string_view::npos)) {
            return number;
        }
        return field.empty() ? Value::null() : value_of_text(machine, field);
    }

    bool add_line(Machine& machine, const std::vector<std::string>& fields,
                  ValueBuilder& made) const {
        const auto& columns = layout_.columns;
        if (!columns.empty() && fields.size() != columns.size()) {
            undecodable(machine, "CSV of this schema",
                        "a line has " + std::to_string(fields.size()) + " fields, not " +
                            std::to_string(columns.size()));
        }
        bool good = columns.empty() ? made.open_array() : made.open_object();
        for (std::size_t i = 0; good && i < fields.size(); ++i) {
            good = (columns.empty() || made.add(Value::string(columns[i]))) &&
                   made.add(field_value(machine, fields[i]));
        }
        return made.close();
    }

    void append_line(Machine& machine, const Value& line, std::string& out) const {
        const auto& columns = layout_.columns;
        if (columns.empty() ? !want_array(machine, line) : !want_object(machine, line)) {
            return;
        }
        const std::size_t count = columns.empty() ? line.items().size() : columns.size();
        for (std::size_t i = 0; i < count && !machine.failed() && machine.charge(1); ++i) {
            const Value field = columns.empty() ? line.items()[i] : line.member(columns[i]);
            const std::string_view text = field.absent() ? "" : want_printable(machine, field);
            out.append(i == 0 ? 0 : 1, layout_.separator);
            append_csv_field(machine.charge_bytes(text.size()) ? text : "", layout_.separator, out);
        }
    }

    CsvLayout layout_;
};

}  // namespace

std::unique_ptr<const Codec> make_csv(CsvLayout layout) {
    return std::make_unique<const Csv>(std::move(layout));
}

}  // namespace causeway::rules

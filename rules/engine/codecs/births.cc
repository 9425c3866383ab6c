#include "rules/engine/codecs/births.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/encoding.h"
#include "core/base/hash.h"
#include "core/keyed/catalog.h"
#include "rules/engine/machine.h"

namespace causeway::rules {
namespace {

// Numbers of fields, as in the schema of sparkplug.cc.
constexpr std::uint64_t kMetricsField = 2;  // of a payload and of a template
constexpr std::uint64_t kParametersField = 3;
constexpr std::uint64_t kNameField = 1;
constexpr std::uint64_t kAliasField = 2;
constexpr std::uint64_t kParameterTypeField = 2;
constexpr std::uint64_t kDatatypeField = 4;
constexpr std::uint64_t kDataSetField = 17;
constexpr std::uint64_t kTemplateField = 18;
constexpr std::uint64_t kColumnsField = 2;
constexpr std::uint64_t kTypesField = 3;

constexpr int kTemplateDepthMax = 15;  // No deeper one can be decoded.

struct WireField {
    std::uint64_t number = 0;  // 0: `whole` is the damaged rest
    std::optional<std::uint64_t> integer;
    std::optional<std::string_view> bytes;
    std::string_view whole;

    [[nodiscard]] bool holds_bytes_of(std::uint64_t field) const {
        return number == field && bytes;
    }
};

void each_field(std::string_view message, const auto& visit) {
    for (ByteReader in(message); !in.at_end();) {
        const std::string_view from = in.rest();
        const std::uint64_t tag = in.varint();
        WireField field;
        if (const std::uint64_t form = tag & 7U; form == 0) {
            field.integer = in.varint();
        } else if (form == 2) {
            field.bytes = in.string();
        } else if (form == 1 || form == 5) {
            in.raw(form == 1 ? 8 : 4);
        } else {
            in.fail();
        }
        field.number = in.failed() ? 0 : tag >> 3U;
        field.whole = in.failed() ? from : from.substr(0, from.size() - in.rest().size());
        visit(field);
    }
}

void put_field(std::uint64_t number, std::string_view bytes, std::string& out) {
    ByteWriter(out).varint(number << 3U | 2U);
    ByteWriter(out).string(bytes);
}

void put_field(std::uint64_t number, std::uint64_t integer, std::string& out) {
    ByteWriter(out).varint(number << 3U);
    ByteWriter(out).varint(integer);
}

// A metric, or a parameter of a template. An empty name and the type 0 count as not sent.
struct WireMetric {
    WireMetric(std::string_view sent, std::uint64_t list)
        : bytes(sent), type_field(list == kMetricsField ? kDatatypeField : kParameterTypeField) {
        each_field(bytes, [this](const WireField& field) {
            if (field.holds_bytes_of(kNameField)) {
                name = field.bytes.value_or("");
            } else if (field.number == type_field) {
                type = field.integer.value_or(0);
            } else if (field.number == kAliasField) {
                alias = field.integer;
            } else if (field.number == kDataSetField) {
                data_set = field.bytes;
            } else if (field.number == kTemplateField) {
                instance = field.bytes;
            }
        });
    }

    // Stored state is found by these, so they must never change.
    [[nodiscard]] std::uint64_t id_by_name() const { return hash64(name, type_field); }
    [[nodiscard]] std::uint64_t id() const { return name.empty() ? id_by_alias() : id_by_name(); }
    // By its name if it has no alias.
    [[nodiscard]] std::uint64_t id_by_alias() const {
        return alias ? hash64(std::to_string(*alias), 0) : id_by_name();
    }
    [[nodiscard]] bool is_named_and_typed() const { return !name.empty() && type != 0; }

    std::string_view bytes;
    std::uint64_t type_field;
    std::string_view name;
    std::optional<std::uint64_t> alias;
    std::uint64_t type = 0;
    std::optional<std::string_view> data_set;
    std::optional<std::string_view> instance;
};

void each_metric(std::string_view payload, const auto& visit) {
    each_field(payload, [&](const WireField& field) {
        if (field.holds_bytes_of(kMetricsField)) {
            visit(WireMetric(field.bytes.value_or(""), kMetricsField));
        }
    });
}

std::optional<WireMetric> member_in(const WireField& field) {
    const bool is_member = field.number == kMetricsField || field.number == kParametersField;
    return is_member && field.bytes ? std::optional(WireMetric(*field.bytes, field.number))
                                    : std::nullopt;
}

std::string fields_numbered(std::string_view message, std::uint64_t number) {
    std::string out;
    each_field(message,
               [&](const WireField& field) { out += field.number == number ? field.whole : ""; });
    return out;
}

// A metric without its name, its alias and all values.
std::string shape_of(const WireMetric& metric, int depth) {
    std::string shape;
    put_field(metric.type_field, metric.type, shape);
    if (metric.data_set) {
        put_field(kDataSetField,
                  fields_numbered(*metric.data_set, kColumnsField) +
                      fields_numbered(*metric.data_set, kTypesField),
                  shape);
    }
    if (metric.instance && depth < kTemplateDepthMax) {
        std::string members;
        each_field(*metric.instance, [&](const WireField& field) {
            if (const auto member = member_in(field)) {
                std::string one = shape_of(*member, depth + 1);
                put_field(kNameField, member->name, one);
                if (member->alias) {
                    put_field(kAliasField, *member->alias, one);
                }
                put_field(field.number, one, members);
            }
        });
        put_field(kTemplateField, members, shape);
    }
    return shape;
}

std::string completed_data_set(std::string_view sent, std::string_view born) {
    std::string out;
    for (const std::uint64_t field : {kColumnsField, kTypesField}) {
        out += fields_numbered(sent, field).empty() ? fields_numbered(born, field) : "";
    }
    return out.append(sent);
}

// Completes the metrics of a payload, and within them the members of templates.
class BirthReader {
public:
    explicit BirthReader(Machine& machine) : machine_(machine) {}

    // `born` gives the birth's shape for an id, or nothing.
    std::string members(std::string_view sent, const auto& born) {
        std::string out;
        each_field(sent, [&](const WireField& field) {
            const auto member = member_in(field);
            const std::string_view shape = member ? born(member->id()) : std::string_view();
            // The charge bounds what many metrics can make of one large shape.
            if (member && !shape.empty() && machine_.charge_bytes(shape.size())) {
                put_field(field.number, metric(*member, WireMetric(shape, field.number)), out);
                return;
            }
            if (member && !member->is_named_and_typed()) {
                machine_.note_unborn_metric();
            }
            out += field.whole;
        });
        return out;
    }

private:
    std::string metric(const WireMetric& sent, const WireMetric& born) {
        std::string out;
        if (const auto name = sent.name.empty() ? born.name : sent.name; !name.empty()) {
            put_field(kNameField, name, out);
        }
        if (const auto type = sent.type == 0 ? born.type : sent.type; type != 0) {
            put_field(sent.type_field, type, out);
        }
        each_field(sent.bytes, [&](const WireField& field) {
            if (field.bytes && field.number == kDataSetField && born.data_set) {
                put_field(field.number, completed_data_set(*field.bytes, *born.data_set), out);
            } else if (field.bytes && field.number == kTemplateField && born.instance) {
                put_field(field.number, instance(*field.bytes, *born.instance), out);
            } else if (field.number != kNameField && field.number != sent.type_field) {
                out += field.whole;
            }
        });
        return out;
    }

    // A shape is no deeper than kTemplateDepthMax, so neither is this recursion.
    std::string instance(std::string_view sent, std::string_view born) {
        std::map<std::uint64_t, std::string_view> shapes;
        each_field(born, [&](const WireField& field) {
            if (const auto member = member_in(field)) {
                shapes.emplace(member->id_by_name(), member->bytes);
                shapes.emplace(member->id_by_alias(), member->bytes);
            }
        });
        return members(sent, [&](std::uint64_t id) {
            const auto found = shapes.find(id);
            return found == shapes.end() ? std::string_view() : found->second;
        });
    }

    Machine& machine_;
};

keyed::Observation about_birth(std::string key, keyed::FunctionArguments input) {
    keyed::Observation observation;
    observation.name.rule = kSparkplugBirthsRuleId;
    observation.key = std::move(key);
    observation.budget = kSparkplugBirthsBudget;
    input.function = keyed::StatefulFunction::kCatalog;
    input.has_argument = true;
    observation.inputs.push_back(std::move(input));
    return observation;
}

}  // namespace

std::optional<SparkplugTopic> sparkplug_topic(std::string_view topic) {
    if (!topic.starts_with(kSparkplugPrefix)) {
        return std::nullopt;
    }
    const auto slashes = std::count(topic.begin(), topic.end(), '/');
    const std::size_t group_end = topic.find('/', kSparkplugPrefix.size());
    const std::size_t type_end = topic.find('/', group_end + 1);
    if ((slashes != 3 && slashes != 4) || topic[group_end + 1] != (slashes == 3 ? 'N' : 'D')) {
        return std::nullopt;
    }
    const std::string_view type = topic.substr(group_end + 2, type_end - group_end - 2);
    if (type != "BIRTH" && type != "DATA" && type != "CMD" && type != "DEATH") {
        return std::nullopt;
    }
    std::string key = std::string(topic.substr(0, group_end)).append(topic.substr(type_end));
    if (key.size() > keyed::kKeyBytesMax) {
        const std::string digest = std::to_string(hash64(key));
        key = key.substr(0, keyed::kKeyBytesMax - digest.size()) + digest;
    }
    return SparkplugTopic{std::move(key), type == "BIRTH"};
}

keyed::Observation birth_observation(std::string key, std::string_view payload,
                                     std::size_t bytes_max) {
    std::map<std::uint64_t, std::string> entries;
    std::size_t bytes = 0;
    const auto add = [&](std::uint64_t id, std::string shape) {
        bytes += keyed::kIdMapIndexEntryBytes + shape.size();
        if (bytes <= bytes_max) {
            entries.emplace(id, std::move(shape));
        }
    };
    // Aliases come first, since a metric that has one is meant to be sent by it.
    each_metric(payload, [&](const WireMetric& metric) {
        std::string shape = shape_of(metric, 0);
        if (metric.alias) {
            put_field(kNameField, metric.name, shape);
        }
        add(metric.id_by_alias(), std::move(shape));
    });
    each_metric(payload, [&](const WireMetric& metric) {
        if (metric.alias) {
            add(metric.id_by_name(), shape_of(metric, 0));
        }
    });
    keyed::FunctionArguments input;
    input.condition = true;
    input.value = keyed::encode_id_map(entries);
    return about_birth(std::move(key), std::move(input));
}

keyed::Observation birth_question(std::string key, std::string_view payload, std::uint64_t asker) {
    keyed::FunctionArguments input;
    input.function_id = asker;
    each_metric(payload, [&](const WireMetric& metric) {
        if (!metric.is_named_and_typed() || metric.data_set || metric.instance) {
            ByteWriter(input.value).u64(metric.id());
        }
    });
    return about_birth(std::move(key), std::move(input));
}

std::string completed_by_birth(Machine& machine, std::string_view payload,
                               std::string_view answer) {
    return BirthReader(machine).members(
        payload, [answer](std::uint64_t id) { return keyed::find_in_id_map(answer, id); });
}

}  // namespace causeway::rules

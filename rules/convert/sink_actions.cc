#include "rules/convert/sink_actions.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "rules/convert/foreign_sinks.h"
#include "rules/convert/writes.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

class SinkActionConverter {
public:
    SinkActionConverter(const Block& whole, const ForeignAction& action, const std::string& id,
                        ForeignTemplates& templates, Notes& notes)
        : kind_(lower_case(action.kind)),
          type_(sink_type_of(kind_)),
          named_(!action.name.empty()),
          theirs_(settings_of(whole, action)),
          sink_(id, type_, theirs_, notes),
          templates_(templates),
          notes_(notes) {}

    Result<SinkActions> run() {
        if (theirs_.empty()) {
            return fail("the input lacks the settings of the " + kind_ + " action");
        }
        if (type_ == "kafka") {
            kafka();
        } else if (type_ == "mqtt") {
            mqtt();
        } else if (type_ == "s3") {
            s3();
        } else if (type_ == "influxdb") {
            const std::vector<ForeignPoint> points = read_points(theirs_["write_syntax"].text);
            if (points.empty()) {
                return fail("the write_syntax is not understood");
            }
            influxdb(points);
        } else if (const auto insert = row(); insert && has_values(*insert)) {
            database(*insert);
        } else {
            return fail("a sink only inserts one row of values into named columns");
        }
        return SinkActions{sink_.json(), std::move(made_)};
    }

private:
    NativeAction& add_action() {
        return made_.emplace_back(NativeAction{type_, Members().text("sink", sink_.id())});
    }

    // Of EMQX's SQL, or of Tencent's pairs.
    [[nodiscard]] std::optional<ForeignInsert> row() const {
        if (theirs_["fieldpairs"].empty()) {
            return read_insert(theirs_["sql"].text, type_ == "postgres");
        }
        ForeignInsert made{"", theirs_["tablename"].text, {}};
        for (const Block& pair : theirs_["fieldpairs"].children) {
            made.columns.push_back(
                {pair["field"].text, Written::Kind::kTemplate, pair["value"].text});
        }
        return made;
    }

    static bool has_values(const ForeignInsert& insert) {
        return std::ranges::any_of(insert.columns, [](const Written& one) {
            return one.kind != Written::Kind::kComputed;
        });
    }

    std::string milliseconds_of(const std::string& time, const std::string& unit) {
        std::string ours = templates_.milliseconds(time, unit.empty() ? "ms" : unit);
        if (ours.empty() && !time.empty()) {
            notes_.cannot("the time " + time + ": select it in milliseconds, and put it back in");
        }
        return ours;
    }

    void add_value(const Written& one, Members& to) {
        using enum Written::Kind;
        if (one.name.find("${") != std::string::npos) {
            notes_.cannot("the name " + one.name + " cannot come from a template");
        } else if (one.kind == kComputed) {
            notes_.cannot("the server computes the column " + one.name +
                          ": select its value in the rule, and add it to the body");
        } else if (one.kind == kJson) {
            to.raw(one.name, one.value);
        } else if (one.kind == kNow) {
            notes_.check("the column " + one.name + " gets the message's time, not the server's");
            to.text(one.name, "${$.timestamp}");
        } else if (one.kind == kSeconds) {
            to.text(one.name, milliseconds_of(one.value, "s"));
        } else {
            to.raw(one.name, json_string(templates_.text(one.value)));
        }
    }

    void database(const ForeignInsert& insert) {
        const bool has_schemas = type_ == "postgres";
        sink_.database(has_schemas ? "" : insert.schema,
                       "sql tablename fieldpairs devicetype undefined_vars_as_null");
        sink_.members().text("schema", has_schemas ? insert.schema : "");
        sink_.require("table", insert.table);
        notes_.check("the table " + insert.table +
                     " needs the column delivery_id in a unique index, and refuses what its "
                     "columns would round: see docs/rules/sinks.md, and try `causeway sink test`");
        if (insert.ignores_conflicts) {
            notes_.differs("a row that conflicts with another is not passed over, but waits in '" +
                           sink_.id() + "-dead'");
        }
        NativeAction& made = add_action();
        made.whole = false;
        for (const Written& column : insert.columns) {
            add_value(column, made.fields);
        }
    }

    void influxdb(const std::vector<ForeignPoint>& points) {
        sink_.influxdb("write_syntax precision");
        notes_.check("a field that a device sends as text stays text, even if it holds a number");
        std::set<std::string> integers;
        for (const ForeignPoint& point : points) {
            NativeAction& made = add_action();
            made.whole = false;
            Members tags;
            for (const Written& tag : point.tags) {
                add_value(tag, tags);
            }
            made.members.text("measurement", templates_.text(point.measurement));
            made.members.object("tags", tags);
            made.members.text("time", milliseconds_of(point.time, theirs_["precision"].text));
            for (const Written& field : point.fields) {
                add_value(field, made.fields);
                if (field.integer) {
                    integers.insert(json_string(field.name));
                } else if (field.kind == Written::Kind::kQuoted && field.value.starts_with("${")) {
                    notes_.check("the field " + field.name + " is text only if its value is");
                }
            }
            if (made.fields.empty()) {
                notes_.refuse("a point is left without a field");
            }
        }
        if (!integers.empty()) {
            sink_.members().raw("integers", "[" + absl::StrJoin(integers, ", ") + "]");
        }
    }

    void kafka() {
        sink_.kafka(kind_,
                    "topic message key payload_tmpl headers header kafka_ext_headers type "
                    "partition_strategy strategy kafka_header_value_encode_mode partitions_limit");
        const Block& message = theirs_["message"];
        const bool usual_time =
            re2::RE2::FullMatch(message["timestamp"].text, R"(\$\{\.?timestamp\})");
        report_other_keys(message, usual_time ? "key value timestamp" : "key value", "the record",
                          notes_);
        NativeAction& made = add_action();
        const Block& topic = theirs_["topic"];
        if (!topic.computed() && topic.text.find("${") != std::string::npos) {
            notes_.check("a record for a topic that does not exist is a dead letter");
            sink_.members().text("topic", sink_.id());
            made.members.text("topic", templates_.text(topic.text));
        } else {
            sink_.require("topic", topic.children.empty() ? topic.text : topic["name"].text);
        }
        std::string key = message["key"].text + theirs_["key"].text;
        if (kind_ == "data_to_kafka" && key.find("${") == std::string::npos) {
            key = key.empty() || key == "none" ? "" : "${" + key + "}";  // it names a field
        } else if (named_ && message["key"].key.empty()) {
            key = "${.clientid}";
        }
        if (!key.empty()) {
            notes_.check("the key chooses the partition, and does so as with Java's producer");
        }
        made.members.text("key", templates_.text(key)).object("headers", record_headers());
        templates_.set_body(message["value"].text + theirs_["payload_tmpl"].text, made);
    }

    Members record_headers() {
        Members headers;
        const auto add = [&](const Block& one) {
            add_value({one.child({"key", "kafka_ext_header_key"}).text, Written::Kind::kTemplate,
                       one.child({"value", "kafka_ext_header_value"}).text},
                      headers);
        };
        for (const Block& child : theirs_.children) {
            if (child.is("header") && child.kind == Block::Kind::kObject) {  // of Terraform
                add(child);
            } else if (child.is_among("header headers kafka_ext_headers")) {
                std::ranges::for_each(child.children, add);
            }
        }
        if (theirs_["kafka_header_value_encode_mode"].text == "json" && !headers.empty()) {
            notes_.differs("the values of headers are text, and not JSON");
        }
        return headers;
    }

    void mqtt() {
        sink_.mqtt("topic forward_topic qos retain payload payload_tmpl");
        NativeAction& made = add_action();
        const std::string& qos = theirs_["qos"].text;
        made.members.text("topic",
                          templates_.text(theirs_.child({"topic", "forward_topic"}).text, true));
        made.members.text("qos", qos.empty() ? "1" : templates_.text(qos));
        made.members.text("retain", templates_.text(theirs_["retain"].text));
        templates_.set_body(theirs_.child({"payload", "payload_tmpl"}).text, made);
    }

    // The sink names its objects by their date, so the folder ends before a level that has one.
    void s3() {
        sink_.s3("key content container");
        std::vector<std::string> levels = split_outside(theirs_["key"].text, '/', "");
        levels.pop_back();
        const auto varies = [](const std::string& level) {
            return level.find(kUnresolved) != std::string::npos ||
                   re2::RE2::PartialMatch(level, R"((?i)\$\{([^}]*(time|uuid|traceid)|)"
                                                 R"(\.?(id|action|node|sequence)\}))");
        };
        levels.erase(std::ranges::find_if(levels, varies), levels.end());
        notes_.differs(
            "an object holds many outputs as JSON lines with gzip, and the sink names it below "
            "the action's folder: see docs/rules/sinks.md");
        NativeAction& made = add_action();
        made.members.text("folder", templates_.text(absl::StrJoin(levels, "/"), true));
        const std::string& content = theirs_["content"].text;
        if (!content.empty() && content != "${.}") {
            made.whole = false;
            made.fields.text("content", templates_.text(content));
        }
    }

    std::string kind_;  // theirs
    std::string type_;  // ours
    bool named_;        // it is of EMQX 5
    Block theirs_;
    SinkDraft sink_;
    ForeignTemplates& templates_;
    Notes& notes_;
    std::vector<NativeAction> made_;
};

}  // namespace

Result<SinkActions> convert_sink_action(const Block& whole, const ForeignAction& theirs,
                                        const std::string& id, ForeignTemplates& templates,
                                        Notes& notes) {
    return SinkActionConverter(whole, theirs, id, templates, notes).run();
}

}  // namespace causeway::rules

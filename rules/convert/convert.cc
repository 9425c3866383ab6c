#include "rules/convert/convert.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "core/message/topic.h"
#include "rules/convert/actions.h"
#include "rules/convert/exports.h"
#include "rules/convert/foreign_sinks.h"
#include "rules/convert/samples.h"
#include "rules/convert/statement.h"
#include "rules/engine/json_text.h"
#include "rules/engine/run_tests.h"
#include "rules/engine/value.h"

namespace causeway::rules {
namespace {

// Each line of the text as a comment.
std::string commented(std::string_view text) {
    std::string out = "  // ";
    for (const char c : text.substr(0, text.find_last_not_of(" \t\r\n") + 1)) {
        out += c == '\n' ? "\n  //   " : std::string(c == '\r' ? 0 : 1, c);
    }
    return out + "\n";
}

// Those that ask something of the reader.
std::string commented(const std::vector<Note>& notes) {
    std::string lines;
    for (const Note& note : notes) {
        if (note.kind != Note::Kind::kChanged) {
            lines += commented(std::string(name(note.kind)) + ": " + note.text);
        }
    }
    return lines;
}

struct NativeRule {
    std::string id;
    std::string description;
    std::string sql;
    NativeActions actions;
    std::vector<std::string> tests{};

    [[nodiscard]] std::string json(bool enabled) const {
        std::vector<std::string> members = {"\"id\": " + json_string(id)};
        if (!description.empty()) {
            members.push_back("\"description\": " + json_string(description));
        }
        if (!enabled) {
            members.emplace_back("\"enabled\": false");
        }
        members.emplace_back("\"sql_version\": 2");
        members.push_back("\"sql\": " + json_string(sql));
        for (const auto& [key, list] :
             {std::pair("actions", &actions.actions),
              std::pair("error_actions", &actions.error_actions), std::pair("tests", &tests)}) {
            if (!list->empty()) {
                members.push_back(json_string(key) + ": [\n      " +
                                  absl::StrJoin(*list, ",\n      ") + "]");
            }
        }
        return "{ " + absl::StrJoin(members, ",\n    ") + " }";
    }
};

class Converter {
public:
    Converter(Dialect dialect, const Export& from, std::string_view name)
        : dialect_(dialect), from_(from), name_(name) {}

    Conversion run() {
        std::string rules;
        for (const ForeignRule& theirs : from_.rules) {
            rules += rule(theirs);
        }
        made_.notes = from_.notes.all();
        made_.notes.push_back(
            {Note::Kind::kCheck,
             "missing values, wrong types and decimals are treated in the hub's "
             "way: see \"What stays different\" in docs/rules/converting-rules.md"});
        made_.file = "[\n" + commented(made_.notes);
        for (const auto& [id, json] : definitions_) {
            made_.file += "  " + json + ",\n";
        }
        made_.file += rules + "]\n";
        return std::move(made_);
    }

private:
    using Objects = std::map<std::string, std::string>;

    std::string new_id(const ForeignRule& theirs) {
        std::string base = identifier_of(theirs.name);
        if (base.find_first_not_of('-') == std::string::npos) {
            base = name_.empty() ? "rule" : identifier_of(name_);
        }
        std::string id = base;
        for (int n = 2; !ids_.insert(id).second; ++n) {
            id = base + "-" + std::to_string(n);
        }
        return id;
    }

    // Its lines in the file.
    std::string rule(const ForeignRule& theirs) {
        Notes notes = theirs.notes;
        NativeRule ours{new_id(theirs), theirs.description, {}, {}};
        if (!theirs.name.empty() && ours.id != theirs.name) {
            notes.changed("its name was " + theirs.name);
        }
        BridgedSql bridged = bridge_sources(from_.whole, theirs.sql, notes);
        if (theirs.sql.empty()) {
            notes.refuse("the input does not have its SQL");
        } else if (theirs.sql.find(kUnresolved) != std::string::npos) {
            notes.refuse(from_.tool + " computes the SQL or a part of it: write its value in");
        } else if (Statement statement(dialect_, bridged.sql, notes, bridged.prefix);
                   !notes.refused()) {
            ours.actions = convert_actions(dialect_, from_, theirs, ours.id, statement, notes);
            ours.actions.sinks.merge(bridged.sinks);
            ours.sql = statement.text();
            for (const auto& [name, given] : ours.actions.queues) {
                if (const auto first = queues_.emplace(name, given).first; first->second != given) {
                    notes.differs(absl::StrCat(first->second, " and ", given,
                                               " are both the queue '", name, "' now: rename one"));
                }
            }
            finish(ours, statement, theirs.enabled, notes);
        }
        made_.rules.push_back({ours.id, !notes.refused(), notes.all()});
        const std::string lines =
            "\n" + commented(ours.id + " was: " + theirs.sql) + commented(notes.all());
        if (!notes.refused()) {
            return lines + "  " + ours.json(theirs.enabled) + ",\n";
        }
        return lines +
               (ours.sql.empty() ? "" : commented("left out: " + ours.json(theirs.enabled)));
    }

    // Holds it to the hub's own reader, and adds tests.
    void finish(NativeRule& ours, const Statement& statement, bool enabled, Notes& notes) {
        Objects needed = ours.actions.sinks;
        for (const std::string& schema : statement.schemas()) {
            add_schema(schema, needed, notes);
        }
        const auto set = notes.refused() ? nullptr : compiled(ours, needed, notes);
        if (!set) {
            return;
        }
        for (const Diagnostic& warning : set->warnings()) {
            notes.check(warning.message);
        }
        definitions_.merge(Objects(needed));
        if (!enabled) {
            return;
        }
        ours.tests = sample_tests(set);
        Notes ignored;
        const auto tested = compiled(ours, needed, ignored);
        if (!tested || run_tests(*tested).failed != 0) {
            ours.tests.clear();
        }
        if (ours.tests.empty() || ours.tests[0].ends_with("[]}")) {
            notes.check(
                "no message was found that makes it fire, so write a test with one of yours");
        }
    }

    void add_schema(const std::string& name, Objects& needed, Notes& notes) const {
        const Block& schema = from_.whole.search({"schema_registry", "schemas"}).named(name);
        report_other_keys(schema, "type source description", "the schema " + name, notes);
        const std::string& type = schema["type"].text;
        const std::string& source = schema["source"].text;
        if (type != "protobuf" && (type != "avro" || !parse_json_text(source))) {
            return notes.refuse(
                "the input has no Protobuf or Avro schema '" + name +
                "'; declare it as docs/rules/payloads.md says, and put the rule back in");
        }
        needed["schema " + name] =
            "{\"schema\": " + json_string(name) + ", \"type\": \"" + type +
            "\", \"source\": " + (type == "avro" ? source : json_string(source)) + "}";
    }

    static std::shared_ptr<const RuleSet> compiled(const NativeRule& rule, const Objects& needed,
                                                   Notes& notes) {
        std::vector<std::string> objects = {rule.json(true)};
        for (const auto& [id, json] : needed) {
            objects.push_back(json);
        }
        const SourceFile file{"", "[" + absl::StrJoin(objects, ",") + "]"};
        auto set = RuleSet::compile_new({&file, 1});
        if (set) {
            return *set;
        }
        for (const Diagnostic& fault : set.error()) {
            notes.refuse(fault.message);
        }
        return nullptr;
    }

    Dialect dialect_;
    const Export& from_;
    std::string_view name_;
    std::set<std::string> ids_;
    Objects definitions_;  // the sinks and schemas of all rules
    Objects queues_;       // what each was first made of
    Conversion made_;
};

}  // namespace

std::string_view name(Note::Kind kind) {
    constexpr std::string_view kNames[] = {"changed", "check", "differs", "cannot"};
    return kNames[static_cast<std::size_t>(kind)];
}

bool Conversion::complete() const {
    const auto harmless = [](const std::vector<Note>& all) {
        return std::all_of(all.begin(), all.end(),
                           [](const Note& note) { return note.kind < Note::Kind::kDiffers; });
    };
    return harmless(notes) && std::all_of(rules.begin(), rules.end(),
                                          [&](const auto& rule) { return harmless(rule.notes); });
}

Result<Conversion> convert(Dialect dialect, std::string_view input, std::string_view name) {
    if (input.starts_with("\x1f\x8b")) {
        return fail("this is an archive: unpack it with tar, and convert the cluster.hocon in it");
    }
    if (!valid_utf8(input)) {
        return fail("it is not text: save it as UTF-8");
    }
    const auto from = read_export(dialect, input);
    if (!from) {
        return tl::unexpected(from.error());
    }
    Conversion made = Converter(dialect, *from, name).run();
    // Each rule was good alone, but several can republish to each other for ever.
    const SourceFile file{"the result", made.file};
    if (const auto set = RuleSet::compile({&file, 1}); !set) {
        return fail("the rules are refused together: " + set.error().front().message);
    }
    return made;
}

}  // namespace causeway::rules

#include "rules/engine/basic_ingest.h"
#include "rules/engine/rule_set.h"

#include <algorithm>
#include <array>
#include <deque>
#include <numeric>
#include <set>
#include <tuple>
#include <utility>

#include <absl/container/flat_hash_map.h>
#include <absl/strings/string_view.h>

#include "core/base/hash.h"
#include "core/message/level.h"
#include "rules/engine/bridges.h"
#include "rules/engine/codecs/births.h"
#include "rules/engine/definitions.h"
#include "rules/engine/loops.h"
#include "rules/engine/rule.h"
#include "rules/engine/rule_reader.h"
#include "rules/engine/sink_fields.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

ActionInfo info_of(const Action& action) { return {action.kind, action.target}; }

RuleInfo info_of(const Rule& rule) {
    RuleInfo info;
    info.id = rule.id;
    info.description = rule.description;
    info.enabled = rule.enabled;
    info.sql = sql::print(rule.query);
    for (const sql::Source& source : rule.query.sources) {
        info.sources.push_back(source.filter);
    }
    for (const Action& action : rule.actions) {
        info.actions.push_back(info_of(action));
    }
    for (const Action& action : rule.error_actions) {
        info.error_actions.push_back(info_of(action));
    }
    info.tests = rule.tests.size();
    info.where_defined = rule.where;
    if (const auto& kept = rule.program.keeping) {
        info.state = {kept->grouping, kept->key_text, kept->key_is_of_one_client, {}, kept->budget};
        for (const KeptCell& cell : kept->cells) {
            info.state->cells.emplace_back(cell.id, cell.period.fixed + cell.period.fingerprint);
        }
    }
    return info;
}

// Independent of the order in which the files are given.
std::uint64_t version_of(std::span<const SourceFile> files) {
    std::vector<std::size_t> order(files.size());
    std::iota(order.begin(), order.end(), 0);
    std::sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
        return std::tie(files[a].path, files[a].text) < std::tie(files[b].path, files[b].text);
    });
    std::uint64_t version = 0;
    for (const std::size_t i : order) {
        version = hash64(files[i].path, version);
        version = hash64(files[i].text, version);
    }
    return version == 0 ? 1 : version;
}

std::string place_of(const Diagnostic& where) {
    return where.file + ":" + std::to_string(where.line);
}

bool takes_json_only(const SinkConfig& sink) {
    const SinkKind* kind = kind_of(sink.type);
    return kind != nullptr ? kind->json_only
                           : sink.batch.items_max > 1 || sink.type == ActionKind::kFile;
}

class SetReader {
public:
    tl::expected<std::unique_ptr<RuleSetImpl>, std::vector<Diagnostic>> run(
        std::span<const SourceFile> files) {
        for (const SourceFile& file : files) {
            read_file(file);
        }
        const std::set<std::string_view> kinds = survey();
        for (const std::string_view kind : {"table", "schema", "product", ""}) {
            if (kinds.contains(kind)) {
                read_objects(kind);
            }
        }
        check_sinks();
        if (diagnostics_.empty()) {
            index();
            index_memory();
            note_fields(*set_);
            check_loops();
        }
        if (!diagnostics_.empty()) {
            return tl::unexpected<std::vector<Diagnostic>>(sorted(files));
        }
        set_->version = version_of(files);
        set_->novelties.merge(diagnostics_.novelties);
        set_->definitions = definitions_;
        return std::move(set_);
    }

private:
    std::vector<Diagnostic> sorted(std::span<const SourceFile> files) {
        absl::flat_hash_map<std::string, std::size_t> order;
        for (const SourceFile& file : files) {
            order.emplace(file.path, order.size());
        }
        std::vector<Diagnostic> list = diagnostics_.take();
        std::stable_sort(list.begin(), list.end(), [&](const Diagnostic& a, const Diagnostic& b) {
            return std::tuple(order.at(a.file), a.line, a.column) <
                   std::tuple(order.at(b.file), b.line, b.column);
        });
        return list;
    }

    void read_file(const SourceFile& source) {
        const FileReader& file = files_.emplace_back(source, diagnostics_);
        if (source.text.size() > kFileBytesMax) {
            return file.report(0, "the file is larger than 16 MiB");
        }
        auto root = outline_json_text(file.text());
        if (!root) {
            return file.report(root.error().offset, root.error().message);
        }
        roots_.emplace_back(&file, std::move(*root));
    }

    // Calls `take` with the outline of each value at the top of a file, until it returns false.
    void each_object(absl::FunctionRef<bool(const FileReader&, const JsonNode&)> take) const {
        bool more = true;
        for (const auto& root : roots_) {
            const auto take_one = [&](const JsonNode& one) {
                return more = take(*root.first, one);
            };
            if (more && root.second.is(JsonNode::Kind::kArray)) {
                each_json_item(root.first->text(), root.second, take_one);
            } else if (more) {
                take_one(root.second);
            }
        }
    }

    static bool is_rule(const JsonNode& object) {
        const auto has = [&object](std::string_view key) { return object.find(key) != nullptr; };
        return (has("id") || has("sql")) && !has("sink") && !has("queue");
    }

    // The kinds that there are to read. None if there are too many rules, or too many values that
    // are no objects: that is reported before any rule is compiled.
    std::set<std::string_view> survey() {
        std::set<std::string_view> kinds;
        std::size_t rules = 0;
        each_object([&](const FileReader& file, const JsonNode& outline) {
            kinds.insert(Definitions::kind_of(outline));
            if (is_rule(outline) && ++rules > kRulesMax) {
                file.report(outline.offset, "more than " + std::to_string(kRulesMax) + " rules");
            }
            (void)file.want(outline, JsonNode::Kind::kObject, "a rule, sink or queue");
            const bool goes_on = rules <= kRulesMax && !diagnostics_.full();
            if (!goes_on) {
                kinds.clear();
            }
            return goes_on;
        });
        return kinds;
    }

    // Without the parts that may be large, which their readers take from the text.
    static std::optional<JsonNode> unfold(const FileReader& file, const JsonNode& outline,
                                          std::string_view kind) {
        if (kind.empty()) {
            return file.unfold(outline, {"body", "tests"});
        }
        return kind == "table" ? file.unfold(outline, {"rows"}) : file.unfold(outline, {});
    }

    // The definitions of this kind, or all that is none. A rule may use those of any file.
    void read_objects(std::string_view kind) {
        each_object([&](const FileReader& file, const JsonNode& outline) {
            const bool wanted =
                outline.is(JsonNode::Kind::kObject) && Definitions::kind_of(outline) == kind;
            const auto object = wanted ? unfold(file, outline, kind) : std::nullopt;
            if (object && kind.empty()) {
                read_object(file, *object);
            } else if (object) {
                definitions_ = definitions_ ? definitions_ : std::make_shared<Definitions>();
                definitions_->read(file, *object);
                is_new(file, *object, kind, object->find(kind)->text);
            }
            return !diagnostics_.full();
        });
    }

    void read_object(const FileReader& file, const JsonNode& object) {
        if (object.find("sink") != nullptr) {
            SinkConfig sink = read_sink(file, object);
            if (is_new(file, object, "sink", sink.id)) {
                add_bridge(file, object, sink);
                set_->sink_index[sink.id] = static_cast<std::uint32_t>(set_->sinks.size());
                set_->sink_where.push_back(file.at(object.offset));
                set_->sinks.push_back(std::move(sink));
            }
        } else if (object.find("queue") != nullptr) {
            QueueConfig queue = read_queue(file, object);
            if (is_new(file, object, "queue", queue.name)) {
                set_->queue_index[queue.name] = static_cast<std::uint32_t>(set_->queues.size());
                set_->queues.push_back(std::move(queue));
            }
        } else if (is_rule(object)) {
            auto rule = read_rule(file, object, definitions_);
            if (!is_new(file, object, "id", rule ? rule->id : file_id(object)) || !rule) {
                return;
            }
            if (rule->program.keeping && rule->enabled) {
                set_->with_memory[rule->id] = static_cast<std::uint32_t>(set_->rules.size());
                if (set_->with_memory.size() == kRulesWithMemoryMax + 1) {
                    file.report(object.offset, "more than 1,000 rules have memory");
                }
            }
            set_->rules.push_back(std::move(*rule));
        } else if (object.find("stream") != nullptr) {
            add_stream(file, object);
        } else {
            file.report(
                object.offset,
                "this is no rule ('id', 'sql'), and has none of the keys 'sink', 'queue', 'table', "
                "'schema', 'product' and 'stream'");
        }
    }

    void add_bridge(const FileReader& file, const JsonNode& object, const SinkConfig& sink) {
        auto rule = sink.type == ActionKind::kMqtt ? read_bridge(file, object, sink, set_->sinks)
                                                   : std::nullopt;
        if (rule && seen_.emplace("id/" + rule->id, rule->where).second) {
            set_->rules.push_back(std::move(*rule));
        } else if (rule) {
            file.report(object.offset, "the 'out' maps need the rule id '" + rule->id + "'");
        }
    }

    void add_stream(const FileReader& file, const JsonNode& object) {
        StreamConfig stream = read_stream(file, object);
        if (!is_new(file, object, "stream", stream.name)) {
            return;
        }
        partitions_ += stream.settings.partitions;
        if (set_->streams.size() == streaming::kStreamsMax ||
            partitions_ > streaming::kAllPartitionsMax) {
            return file.report(object.offset,
                               "a hub has at most 10,000 streams, with 65,536 partitions in all");
        }
        set_->stream_index[stream.name] = static_cast<std::uint32_t>(set_->streams.size());
        set_->streams.push_back(std::move(stream));
    }

    static std::string file_id(const JsonNode& object) {
        const JsonNode* id = object.find("id");
        return id == nullptr ? std::string() : id->text;
    }

    bool is_new(const FileReader& file, const JsonNode& object, std::string_view kind,
                const std::string& id) {
        if (id.empty()) {
            return false;  // Reported.
        }
        const JsonNode* node = object.find(kind);
        const Diagnostic here = file.at(node->offset);
        const auto [first, inserted] = seen_.emplace(std::string(kind) + "/" + id, here);
        if (!inserted) {
            file.report(node->offset, "the " + std::string(kind) + " '" + id +
                                          "' is defined twice, first at " +
                                          place_of(first->second));
        }
        return inserted;
    }

    void check_sinks() {
        for (const Rule& rule : set_->rules) {
            for (const auto* list : {&rule.actions, &rule.error_actions}) {
                for (const Action& action : *list) {
                    if (action.kind >= ActionKind::kHttp) {
                        check_sink(action);
                    }
                }
            }
        }
    }

    void check_sink(const Action& action) {
        Diagnostic diagnostic = action.where;
        const auto found = set_->sink_index.find(action.target);
        if (found == set_->sink_index.end()) {
            if (action.target.empty() || seen_.contains("sink/" + action.target)) {
                return;  // Reported: no name, or a definition that is wrong.
            }
            diagnostic.message = "unknown sink '" + action.target + "'";
            return diagnostics_.add(std::move(diagnostic));
        }
        const SinkConfig& sink = set_->sinks[found->second];
        if (sink.type != action.kind) {
            diagnostic.message = "the sink '" + action.target + "' is of type " +
                                 std::string(name(sink.type)) + ": the action is named " +
                                 std::string(name(sink.type)) + " too";
            diagnostics_.add(std::move(diagnostic));
        } else if (takes_json_only(sink) && !action.body_is_json) {
            diagnostic.message =
                "the sink '" + action.target + "' takes JSON only" +
                (kind_of(sink.type) != nullptr ? "" : " (a batch, a file of lines)") +
                ", so 'body' must be "
                "an object, an array, or the whole output "
                "of a SELECT without VALUE";
            diagnostics_.add(std::move(diagnostic));
        }
    }

    void index() {
        if (definitions_) {
            warn(definitions_->warnings());
        }
        for (std::uint32_t i = 0; i < set_->rules.size(); ++i) {
            Rule& rule = set_->rules[i];
            set_->infos.push_back(info_of(rule));
            warn(rule.other_meanings);
            warn(rule.suspicions);
            set_->rejects = set_->rejects || rule.rejects;
            for (const sql::Source& source : rule.query.sources) {
                if (rule.enabled) {
                    add_source(source.filter, i);
                }
            }
            for (Action& action : rule.actions) {
                take_from_sink(action);
            }
            for (Action& action : rule.error_actions) {
                take_from_sink(action);
            }
        }
    }

    // Precondition: the events are indexed.
    void index_memory() {
        const bool by_product =
            definitions_ &&
            std::ranges::count(definitions_->decoders(), "sparkplug", &DecoderInfo::decoder) != 0;
        for (std::uint32_t i = 0; i < set_->rules.size(); ++i) {
            Rule& rule = set_->rules[i];
            if (rule.enabled &&
                (rule.program.decodes_sparkplug || (by_product && rule.reads_payload))) {
                set_->with_births[rule.id_hash] = i;
            }
            if (auto& kept = rule.program.keeping) {
                // A message that is late or refused fails the rule only when it is recalled.
                kept->needs_payload |= (set_->events & mask_of(EventKind::kRuleFailed)) != 0;
            }
        }
    }

    void warn(const std::vector<Diagnostic>& warnings) {
        for (const Diagnostic& warning : warnings) {
            if (set_->warnings.size() < kDiagnosticsMax) {
                set_->warnings.push_back(warning);
            }
        }
    }

    // A client may publish to "$events/…": that is a message, and no rule of events sees it.
    void add_source(const std::string& filter, std::uint32_t rule) {
        if (!is_event_source(filter)) {
            set_->trie.insert(filter, rule);
            set_->of_messages.emplace(set_->rules[rule].id, rule);
            return;
        }
        const EventMask mask = events_matching(filter);
        set_->events |= mask;
        for (std::size_t kind = 0; kind < set_->of_event.size(); ++kind) {
            auto& rules = set_->of_event[kind];
            const bool named = (mask & mask_of(static_cast<EventKind>(kind))) != 0;
            if (named && (rules.empty() || rules.back() != rule)) {
                rules.push_back(rule);
            }
        }
    }

    void take_from_sink(Action& action) {
        if (action.kind >= ActionKind::kHttp) {
            const SinkConfig& sink = set_->sinks[set_->sink_index.at(action.target)];
            action.of_sink = {sink.keep_original, sink.gives_way_after_s()};
        }
        if (action.kind == ActionKind::kHttp && action.method.empty()) {
            action.method = set_->sinks[set_->sink_index.at(action.target)].method;
        } else if (action.kind == ActionKind::kMqtt) {
            action.bridge = bridge_name(set_->sinks[set_->sink_index.at(action.target)].settings);
        }
    }

    void check_loops() {
        const auto cycle = find_cycle(set_->rules.size(), certain_steps(*set_));
        if (cycle.empty()) {
            return;
        }
        Diagnostic diagnostic = set_->rules[cycle[0].from].actions[cycle[0].action].where;
        diagnostic.message = "this republish never ends: ";
        for (const LoopStep& step : cycle) {
            diagnostic.message += set_->rules[step.from].id + " -> ";
        }
        diagnostic.message +=
            set_->rules[cycle[0].from].id + " (a WHERE in one of them can end it)";
        diagnostics_.add(std::move(diagnostic));
    }

    std::unique_ptr<RuleSetImpl> set_ = std::make_unique<RuleSetImpl>();
    Diagnostics diagnostics_;
    std::deque<FileReader> files_;
    std::vector<std::pair<const FileReader*, JsonNode>> roots_;  // outlines
    std::shared_ptr<Definitions> definitions_;                   // null: the files have none
    absl::flat_hash_map<std::string, Diagnostic> seen_;
    std::size_t partitions_ = 0;  // of the declared streams
};

}  // namespace

const SinkKind* kind_of(ActionKind type) {
    const int index = static_cast<int>(type) - static_cast<int>(ActionKind::kPostgres);
    return index < 0 ? nullptr : &sink_kinds()[static_cast<std::size_t>(index)];
}

ActionKind type_of(const SinkKind& kind) {
    return static_cast<ActionKind>(&kind - sink_kinds().data() +
                                   static_cast<int>(ActionKind::kPostgres));
}

std::string_view name(ActionKind kind) {
    if (const SinkKind* destination = kind_of(kind)) {
        return destination->name;
    }
    constexpr std::array<std::string_view, 8> kNames = {"queue",  "republish", "stream", "shadow",
                                                        "reject", "http",      "file",   "console"};
    return kNames[static_cast<std::size_t>(kind)];
}

std::string_view name(FailReason reason) {
    constexpr std::array<std::string_view, kFailReasons> kNames = {
        "type", "arithmetic", "budget", "missing", "template", "late"};
    return kNames[static_cast<std::size_t>(reason)];
}

const Output& Evaluation::rejection() const {
    return *std::ranges::find(outputs, ActionKind::kReject, &Output::kind);
}

void Evaluation::clear() {
    outputs.clear();
    failures.clear();
    remembered.clear();
    parked.clear();
    unparked = 0;
    messages = 0;
    loops_cut = 0;
    rejected = false;
}

tl::expected<std::shared_ptr<const RuleSet>, std::vector<Diagnostic>> RuleSet::compile(
    std::span<const SourceFile> files) {
    auto impl = SetReader().run(files);
    if (!impl) {
        return tl::unexpected<std::vector<Diagnostic>>(std::move(impl.error()));
    }
    return std::make_shared<const RuleSet>(std::move(*impl));
}

tl::expected<std::shared_ptr<const RuleSet>, std::vector<Diagnostic>> RuleSet::compile_new(
    std::span<const SourceFile> files) {
    auto set = compile(files);
    if (!set) {
        return set;
    }
    std::vector<Diagnostic> mistakes;
    for (const Rule& rule : (*set)->impl().rules) {
        mistakes.insert(mistakes.end(), rule.mistakes.begin(), rule.mistakes.end());
    }
    if (mistakes.empty()) {
        return set;
    }
    mistakes.resize(std::min(mistakes.size(), kDiagnosticsMax));
    return tl::unexpected(std::move(mistakes));
}

RuleSet::RuleSet(std::unique_ptr<const RuleSetImpl> impl) : impl_(std::move(impl)) {}
RuleSet::~RuleSet() = default;

std::uint64_t RuleSet::version() const { return impl_->version; }
std::span<const RuleInfo> RuleSet::rules() const { return impl_->infos; }
std::span<const SinkConfig> RuleSet::sinks() const { return impl_->sinks; }
std::span<const Diagnostic> RuleSet::sink_places() const { return impl_->sink_where; }
std::span<const QueueConfig> RuleSet::queues() const { return impl_->queues; }
std::span<const StreamConfig> RuleSet::streams() const { return impl_->streams; }
std::span<const Diagnostic> RuleSet::warnings() const { return impl_->warnings; }

std::optional<Diagnostic> RuleSet::novelty(std::uint32_t level) const {
    if (impl_->novelties.empty() || impl_->novelties.rbegin()->first <= level) {
        return std::nullopt;
    }
    Diagnostic found = impl_->novelties.rbegin()->second;
    found.message = awaits_upgrade(found.message);
    return found;
}

bool RuleSet::has_streams() const {
    const auto is_stream = [](const Action& action) { return action.kind == ActionKind::kStream; };
    return !impl_->streams.empty() || std::ranges::any_of(impl_->rules, [&](const Rule& rule) {
        return std::ranges::any_of(rule.actions, is_stream) ||
               std::ranges::any_of(rule.error_actions, is_stream);
    });
}

bool RuleSet::has_memory() const {
    return !impl_->with_memory.empty() || !impl_->with_births.empty();
}

std::optional<std::uint32_t> RuleSet::rule_for(const keyed::DeferredRun& recall) const {
    if (recall.name.rule == kSparkplugBirthsRuleId) {
        const auto& askers = impl_->with_births;
        const auto asker =
            recall.results.empty() ? askers.end() : askers.find(recall.results[0].function_id);
        return asker == askers.end() ? std::nullopt : std::optional(asker->second);
    }
    const auto found = impl_->with_memory.find(recall.name.rule);
    if (found == impl_->with_memory.end()) {
        return std::nullopt;
    }
    const Keeping& kept = *impl_->rules[found->second].program.keeping;
    const auto answered = [&](const KeptCell& cell) {
        return std::ranges::count(recall.results, cell.id, &keyed::FunctionResult::function_id) != 0;
    };
    const bool fits = recall.trigger == keyed::RunTrigger::kTimer
                          ? std::ranges::count(kept.cells, recall.timer_function_or_event_time, &KeptCell::id) != 0 &&
                                (!recall.covers_all_rule_functions || std::ranges::all_of(kept.cells, answered))
                          : recall.is_late_or_refused() || std::ranges::all_of(kept.cells, answered);
    return fits && kept.grouping == recall.name.key_expression_hash ? std::optional(found->second)
                                                         : std::nullopt;
}

std::vector<DecoderInfo> RuleSet::decoders() const {
    return impl_->definitions ? impl_->definitions->decoders() : std::vector<DecoderInfo>();
}

const SinkConfig* RuleSet::find_sink(std::string_view id) const {
    const auto found = impl_->sink_index.find(absl::string_view(id.data(), id.size()));
    return found == impl_->sink_index.end() ? nullptr : &impl_->sinks[found->second];
}

const QueueConfig* RuleSet::find_queue(std::string_view name) const {
    const auto found = impl_->queue_index.find(absl::string_view(name.data(), name.size()));
    return found == impl_->queue_index.end() ? nullptr : &impl_->queues[found->second];
}

const StreamConfig* RuleSet::find_stream(std::string_view name) const {
    const auto found = impl_->stream_index.find(absl::string_view(name.data(), name.size()));
    return found == impl_->stream_index.end() ? nullptr : &impl_->streams[found->second];
}

bool RuleSet::interested(std::string_view topic) const {
    bool any = false;
    impl_->trie.match(topic, [&any](std::uint32_t) { any = true; });
    return any || basic_ingest_of(*impl_, topic);
}

EventMask RuleSet::events() const { return impl_->events; }

bool RuleSet::reads_messages() const { return !impl_->of_messages.empty(); }

std::vector<RuleCounters> RuleSet::make_counters() const {
    std::vector<RuleCounters> counters(impl_->rules.size());
    for (std::size_t i = 0; i < counters.size(); ++i) {
        counters[i].actions.resize(impl_->rules[i].actions.size());
        counters[i].error_actions.resize(impl_->rules[i].error_actions.size());
    }
    return counters;
}

}  // namespace causeway::rules

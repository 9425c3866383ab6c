#include "gateway/program/apply/plan.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <set>
#include <utility>

#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "core/streaming/settings.h"
#include "gateway/http/json_body.h"
#include "gateway/program/apply/rule_files.h"
#include "gateway/program/apply/settings.h"
#include "gateway/queues/api/queue_settings.h"

namespace causeway::apply {
namespace {

std::string shown_value(const std::string& path, const Json& value) {
    constexpr std::size_t kBytesMax = 400;
    const std::string text = text_in(value);
    if (const std::size_t secret = secret_part_of(text);
        path.ends_with("url") && secret < text.size()) {
        return concat("\"", text.substr(0, secret), kHidden, "\"");
    }
    return value.is_null() ? "none" : first_words(api::compact_json(value), kBytesMax);
}

bool has_objects(const Json& list) {
    return list.is_array() && std::ranges::any_of(list, &Json::is_object);
}

void add_differences(const std::string& path, const Json& before, const Json& after, Lines& out) {
    if (before == after) {
        return;
    }
    // A list of permissions is too long for one line, which would hide what changes in it.
    if (has_objects(before) || has_objects(after)) {
        const auto item = [](const Json& list, std::size_t i) {
            return list.is_array() && i < list.size() ? list[i] : Json();
        };
        for (std::size_t i = 0; i < std::max(before.size(), after.size()); ++i) {
            add_differences(concat(path, "[", i, "]"), item(before, i), item(after, i), out);
        }
        return;
    }
    if (!before.is_object() && !after.is_object()) {
        out.push_back(
            concat(path, ": ", shown_value(path, before), " -> ", shown_value(path, after)));
        return;
    }
    std::set<std::string> keys;
    for (const Json* side : {&before, &after}) {
        for (const auto& item : side->items()) {
            keys.insert(item.key());
        }
    }
    for (const std::string& key : keys) {
        add_differences(concat(path, path.empty() ? "" : ".", key), member(before, key),
                        member(after, key), out);
    }
}

// The values are left out, since those of a sink may be secrets.
Lines differing_keys(const rules::JsonNode& before, const rules::JsonNode& after) {
    std::set<std::string> keys;
    for (const auto& [one, other] : {std::pair(&before, &after), std::pair(&after, &before)}) {
        for (const rules::JsonMember& own : one->members) {
            const rules::JsonNode* theirs = other->find(own.key);
            if (theirs == nullptr || !rules::same_json(own.value, *theirs)) {
                keys.insert(own.key);
            }
        }
    }
    return {keys.begin(), keys.end()};
}

bool is_disabled(const rules::JsonNode& rule) {
    const rules::JsonNode* enabled = rule.find("enabled");
    return enabled != nullptr && !enabled->boolean;
}

// Returns the age at which the sink drops a delivery, or 0 if it drops none by age.
std::uint32_t dropping_age_s(const rules::SinkConfig& sink) {
    return sink.retry.age_is_written && sink.dead_letter.empty() ? sink.retry.max_age_s : 0;
}

std::string deletion_from_sink(const rules::SinkConfig& before, const rules::SinkConfig& after) {
    if (before.type != after.type) {
        return "its type changes, and waiting deliveries that the new type refuses are given up";
    }
    return mq::is_shorter(dropping_age_s(after), dropping_age_s(before))
               ? "the shorter retry.max_age_s may drop waiting deliveries"
               : "";
}

std::string deletion_with(const Key& key, const Json& held) {
    const Json& counts = member(held, "counts");
    switch (key.kind) {
        case Kind::kQueue:
            return concat("its messages are deleted, of which it has ",
                          number_in(member(counts, "messages")));
        case Kind::kStream:
            return concat("its records are deleted, of which it has ",
                          number_in(member(counts, "retained")));
        case Kind::kTopic:
            return "all its subscriptions end, and the messages that wait for URLs are deleted";
        default:
            return held.contains("url") ? "the messages that wait for its URL are deleted" : "";
    }
}

std::string with_revision(const Key& key, const Json& held) {
    // The revision of a subscription is its topic's, which the steps before it raise.
    return key.kind == Kind::kSubscription
               ? key.path()
               : concat(key.path(), "?revision=", number_in(member(held, "revision")));
}

// Returns the queue or stream of a declaration, and any other key as it is.
Key governed_by(const Key& key) {
    if (key.kind == Kind::kQueueDeclaration) {
        return {Kind::kQueue, key.name};
    }
    return key.kind == Kind::kStreamDeclaration ? Key{Kind::kStream, key.name} : key;
}

class Planner {
public:
    Planner(const Folder& folder, const Hub& hub, Leftovers leftovers)
        : folder_(folder), hub_(hub), leftovers_(leftovers), plan_{folder.name} {}

    tl::expected<Plan, Lines> run() {
        if (const auto own = hub_.folders.find(folder_.name); own != hub_.folders.end()) {
            plan_.record = plan_.meanwhile = own->second;
        }
        std::optional<Step> rules = plan_rules();
        changes_rules_ = rules.has_value();
        for (const auto& [key, written] : folder_.objects) {
            plan_object(key, written);
        }
        if (rules) {
            plan_.steps.push_back(std::move(*rules));
        }
        std::ranges::move(late_, std::back_inserter(plan_.steps));
        plan_removals();
        if (!problems_.empty()) {
            return tl::unexpected(std::move(problems_));
        }
        return std::move(plan_);
    }

private:
    // Effect: the folder manages the object, unless another one does.
    void manage(const Key& key, const std::string& place, const Digests& digests) {
        for (const auto& [name, record] : hub_.folders) {
            if (name != folder_.name && record.objects.contains(key.text())) {
                problems_.push_back(concat(place, ": the folder ", name, " manages the ",
                                           key.text(),
                                           "; take it out there, and apply that with --release"));
            }
        }
        plan_.finally.objects[key.text()] = digests;
        // If the run is killed, nobody knows which of two secrets the hub has.
        std::erase_if(plan_.meanwhile.objects[key.text()], [&digests](const auto& old) {
            return !digests.contains(old.first) || digests.at(old.first) != old.second;
        });
    }

    // Returns whether the object is to be removed. Otherwise it is noted as left or released.
    bool prunes(const Key& key) {
        if (leftovers_ == Leftovers::kKeep) {
            plan_.leftovers.push_back(key);
            plan_.finally.objects[key.text()] = plan_.record.objects.at(key.text());
        } else if (leftovers_ == Leftovers::kRelease) {
            plan_.released.push_back(key);
        }
        return leftovers_ == Leftovers::kPrune;
    }

    [[nodiscard]] bool is_of_endpoint(const Key& queue) const {
        return hub_.find(queue).contains("topic") ||
               std::ranges::any_of(folder_.objects, [&queue](const auto& one) {
                   return one.first.kind == Kind::kSubscription &&
                          one.first.endpoint_queue() == queue &&
                          one.second.settings.contains("url");
               });
    }

    // Whether the rules will declare the queue or stream.
    [[nodiscard]] bool is_declared(const Key& key) const {
        if (!rules_) {
            return is_declared_now(key);
        }
        return (key.kind == Kind::kQueue && rules_->find_queue(key.name) != nullptr) ||
               (key.kind == Kind::kStream && rules_->find_stream(key.name) != nullptr);
    }
    [[nodiscard]] bool is_declared_now(const Key& key) const {
        const Json& declared = member(hub_.find(key), "declared");
        return declared == true || (declared.is_array() && !declared.empty());
    }
    [[nodiscard]] Json declared_settings(const Key& queue) const {
        Json declared = api::declared_json(rules_.get(), queue.name);
        for (const Json& key : rules_ ? Json() : member(hub_.find(queue), "declared")) {
            declared[text_in(key)] = member(hub_.find(queue), text_in(key));
        }
        return declared;
    }

    [[nodiscard]] Result<Wish> wish_for(const Key& key, const Written& written,
                                        const Digests& applied) const {
        if (key.kind == Kind::kStream && is_declared(key)) {
            return fail("a rule file declares it too; keep it in one of the two places");
        }
        const Key product{Kind::kProduct, key.name};
        if (key.kind == Kind::kQuota && !key.name.starts_with('@') &&
            !folder_.objects.contains(product) && hub_.find(product).is_null()) {
            return fail("owner is no product of the folder or the hub; a token is @token:ID");
        }
        Circumstances now{key, hub_.find(key), applied};
        if (key.kind == Kind::kQueue) {
            now.declared = declared_settings(key);
            now.of_endpoint = is_of_endpoint(key);
        }
        return wish_of(written.settings, now);
    }

    void plan_object(const Key& key, const Written& written) {
        const auto recorded = plan_.record.objects.find(key.text());
        const Digests applied =
            recorded == plan_.record.objects.end() ? Digests() : recorded->second;
        const auto wish = wish_for(key, written, applied);
        if (!wish) {
            problems_.push_back(written.located(key, wish.error().message));
            return;
        }
        manage(key, written.place, wish->digests);
        for (const std::string& note : wish->notes) {
            plan_.notes.push_back(concat(key.text(), ": ", note));
        }
        const Json& held = hub_.find(key);
        // A queue that only messages have made has no definition yet.
        const bool creates = held.is_null() || member(held, "revision") == 0;
        Change change{key, creates ? Action::kCreate : Action::kChange};
        if (!creates) {
            add_differences("", wish->before, wish->after, change.details);
            for (const auto& [path, digest] : wish->digests) {
                if (!applied.contains(path) || applied.at(path) != digest) {
                    change.details.push_back(path + ": the folder gives a new secret");
                }
            }
            if (change.details.empty()) {
                plan_.unchanged.push_back(key);
                return;
            }
        }
        add_put(change, *wish);
    }

    void add_put(const Change& change, const Wish& wish) {
        const Key& key = change.key;
        const Json& held = hub_.find(key);
        // An earlier step makes such an object, or raises its revision.
        const bool late = (changes_rules_ && (is_declared(key) || is_declared_now(key))) ||
                          (key.kind == Kind::kQueue && is_of_endpoint(key));
        Step step{{change}, {"PUT", late ? key.path() : with_revision(key, held), wish.body}};
        if (key.kind == Kind::kQueue) {
            step.request.path += late ? "?allow_similar=true" : "&allow_similar=true";
        }
        for (const std::string& risk : wish.risks) {
            step.risks.push_back(concat(key.text(), ": ", risk));
        }
        step.deletes = wish.deletes;
        (late ? late_ : plan_.steps).push_back(std::move(step));
    }

    void plan_removals() {
        std::set<Key> gone;
        for (const auto& [text, digests] : plan_.record.objects) {
            const std::optional<Key> key = Key::parse(text);
            if (!key) {
                plan_.finally.objects[text] = digests;  // A newer program has recorded it.
            } else if (!folder_.objects.contains(*key) && !hub_.find(*key).is_null()) {
                gone.insert(*key);
            }
        }
        for (const Key& key : std::views::reverse(gone)) {
            const Json& held = hub_.find(key);
            if (is_declared(key) || held.contains("topic")) {
                plan_.released.push_back(key);  // It belongs to a rule file or a subscription.
            } else if (prunes(key)) {
                const bool revised = key.kind == Kind::kTopic || is_declared_now(key);
                Step step{{{key, Action::kRemove}},
                          {"DELETE", revised ? key.path() : with_revision(key, held)}};
                if (const std::string risk = deletion_with(key, held); !risk.empty()) {
                    step.risks.push_back(concat(key.text(), ": ", risk));
                    step.deletes = true;
                }
                plan_.steps.push_back(std::move(step));
            }
        }
    }

    std::optional<Step> plan_rules() {
        const Definitions wanted = definitions_in(folder_.rule_files);
        const Definitions held = definitions_in(hub_.rules.files);
        if (!hub_.rules.withheld.empty()) {
            if (!folder_.rule_files.empty() || managed_rules()) {
                problems_.push_back(concat(kRulesFolder, ": ", hub_.rules.withheld));
            }
            return std::nullopt;
        }
        Step step = changes_of_rules(wanted, held);
        std::set<Key> kept;
        for (const Key& key : std::views::keys(held)) {
            if (!wanted.contains(key) && plan_.record.objects.contains(key.text()) && prunes(key)) {
                step.changes.push_back({key, Action::kRemove});
            } else if (!wanted.contains(key)) {
                kept.insert(key);
            }
        }
        const Files files = with_kept(folder_.rule_files, hub_.rules.files, kept);
        if (!compile(files) || step.changes.empty()) {
            return std::nullopt;
        }
        step.request = {"PUT",
                        "/v1/rules",
                        {{"files", Json::array()},
                         {"comment", "causeway apply of the folder " + folder_.name},
                         {"may_delete", Json::array()},
                         {"base", hub_.rules.active},
                         {"base_canary", hub_.rules.canary}}};
        add_risks_of_rules(held.empty(), step);
        for (const rules::SourceFile& file : files) {
            step.request.body["files"].push_back({{"name", file.path}, {"text", file.text}});
        }
        return step;
    }

    [[nodiscard]] bool managed_rules() const {
        return std::ranges::any_of(plan_.record.objects, [](const auto& one) {
            return is_in_rule_files(Key::parse(one.first).value_or(Key()).kind);
        });
    }

    Step changes_of_rules(const Definitions& wanted, const Definitions& held) {
        Step step;
        for (const auto& [key, object] : wanted) {
            manage(key, std::string(kRulesFolder), {});
            if (governed_by(key) != key) {
                step.declared.push_back(governed_by(key).text());
            }
            const auto was = held.find(key);
            if (was == held.end()) {
                step.changes.push_back({key, Action::kCreate});
            } else if (Lines keys = differing_keys(was->second, object); keys.empty()) {
                plan_.unchanged.push_back(key);
            } else {
                step.changes.push_back({key, Action::kChange, std::move(keys)});
                if (is_disabled(was->second) && !is_disabled(object)) {
                    step.risks.push_back(key.text() + ": it is disabled, and would run again");
                }
            }
        }
        return step;
    }

    bool compile(const Files& files) {
        const auto set = rules::RuleSet::compile(files);
        if (set) {
            rules_ = *set;
            return true;
        }
        for (const rules::Diagnostic& fault : set.error()) {
            const bool own =
                std::ranges::count(folder_.rule_files, fault.file, &rules::SourceFile::path) != 0;
            problems_.push_back(
                concat(own ? kRulesFolder : "the hub's own rule file ", rules::to_string(fault)));
        }
        return false;
    }

    void add_risks_of_rules(bool hub_has_none, Step& step) const {
        if (hub_.rules.canary != 0) {
            step.risks.push_back(
                concat("rules: the canary of version ", hub_.rules.canary, " ends"));
        }
        if (hub_.rules.active == 0 && !hub_has_none) {
            step.risks.emplace_back("rules: the nodes stop reading their rules_dir");
        }
        const auto before = rules::RuleSet::compile(hub_.rules.files).value_or(nullptr);
        for (const Change& change : step.changes) {
            const std::string risk =
                change.action == Action::kRemove ? "" : deletion_by(change.key, before.get());
            if (!risk.empty()) {
                step.risks.push_back(concat(change.key.text(), ": ", risk));
            }
            const Key governed = governed_by(change.key);
            if (governed.kind == Kind::kRule ? change.action == Action::kRemove
                                             : governed != change.key && !risk.empty()) {
                step.request.body["may_delete"].push_back(governed.text());
            }
        }
    }

    [[nodiscard]] std::string deletion_by(const Key& key, const rules::RuleSet* before) const {
        if (key.kind == Kind::kQueueDeclaration) {
            return deletion_from_queue(hub_.find({Kind::kQueue, key.name}),
                                       api::declared_json(rules_.get(), key.name));
        }
        if (key.kind == Kind::kStreamDeclaration) {
            const Json& held = hub_.find({Kind::kStream, key.name});
            const rules::StreamConfig& declared = *rules_->find_stream(key.name);
            return deletion_from_stream(held, declared_over(stream_settings_of(held),
                                                            declared.settings, declared.left_out));
        }
        const rules::SinkConfig* sink =
            key.kind == Kind::kSink && before != nullptr ? before->find_sink(key.name) : nullptr;
        return sink == nullptr ? "" : deletion_from_sink(*sink, *rules_->find_sink(key.name));
    }

    const Folder& folder_;
    const Hub& hub_;
    Leftovers leftovers_;
    Plan plan_;
    Lines problems_;
    std::shared_ptr<const rules::RuleSet> rules_;  // as they will be; null: that is not known
    bool changes_rules_ = false;
    std::vector<Step> late_;  // They follow the subscriptions and the rules.
};

}  // namespace

std::vector<Key> keys_to_read(const Folder& folder, const Hub& hub) {
    std::set<Key> keys;
    const auto add = [&keys](const Key& key) {
        if (governed_by(key) != key) {
            keys.insert(governed_by(key));
        } else if (key.kind == Kind::kSubscription) {
            keys.insert(key.topic());
        } else if (key.kind == Kind::kQuota && !key.name.starts_with('@')) {
            keys.insert({key, {Kind::kProduct, key.name}});
        } else if (!is_in_rule_files(key.kind)) {
            keys.insert(key);
        }
    };
    std::ranges::for_each(std::views::keys(folder.objects), add);
    const Definitions definitions = definitions_in(folder.rule_files);
    std::ranges::for_each(std::views::keys(definitions), add);
    if (const auto own = hub.folders.find(folder.name); own != hub.folders.end()) {
        for (const std::string& text : std::views::keys(own->second.objects)) {
            if (const std::optional<Key> key = Key::parse(text)) {
                add(*key);
            }
        }
    }
    return {keys.begin(), keys.end()};
}

tl::expected<Plan, Lines> plan_of(const Folder& folder, const Hub& hub, Leftovers leftovers) {
    return Planner(folder, hub, leftovers).run();
}

}  // namespace causeway::apply

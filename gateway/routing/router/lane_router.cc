#include "gateway/routing/router/lane_router.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <random>
#include <utility>

#include "core/base/digits.h"
#include "core/base/hash.h"
#include "core/message/body.h"
#include "core/message/device_facts.h"
#include "core/message/usage.h"
#include "core/shadow/model.h"
#include "core/shadow/reading.h"
#include "core/streaming/command.h"
#include "gateway/devices/mqtt/property.h"
#include "gateway/routing/router/aws_presence.h"
#include "rules/engine/codecs/births.h"
#include "rules/sink/http_request.h"

namespace causeway::router {
namespace {

// A published body's forwarded properties, as rules see them. Views into the body.
struct Properties {
    mqtt::ForwardProperties forward;
    std::vector<rules::UserProperty> user;
};

void parse(std::string_view wire, Properties& out) {
    if (wire.empty() || !mqtt::parse_forward_properties(wire, out.forward)) {
        return;
    }
    for (const mqtt::UserProperty& property : out.forward.user_properties) {
        out.user.push_back(rules::UserProperty{property.name, property.value});
    }
}

std::array<char, 32> hex_id(std::uint64_t a, std::uint64_t b) {
    std::array<char, 32> id{};
    for (std::size_t i = 0; i < 16; ++i) {
        id[i] = hex_digit(a >> (60 - 4 * i));
        id[16 + i] = hex_digit(b >> (60 - 4 * i));
    }
    return id;
}

// Not of the router's seed, which another router may have too.
std::uint64_t new_incarnation() {
    std::random_device system;
    return std::uint64_t{system()} << 32U | system();
}

void append_parked(const rules::RuleSet& set, const rules::Evaluation& evaluation,
                   std::string_view mark, std::string& outputs) {
    for (const rules::Parked& one : evaluation.parked) {
        std::string body;
        if (one.payload) {
            append_body({}, *one.payload, body = mark);
        }
        append_route_output({RouteKind::kParked, set.rules()[one.rule].id, one.cause, body,
                             one.republish, 0, one.filtered, one.original},
                            outputs);
    }
    if (evaluation.unparked != 0) {
        append_route_output({RouteKind::kParked,
                             set.rules()[evaluation.unparked_rule].id,
                             {},
                             {},
                             evaluation.unparked,
                             0,
                             false,
                             {}},
                            outputs);
    }
}

void retire(LaneRouter::Set set, std::vector<LaneRouter::Set>& formers) {
    constexpr std::size_t kFormerSetsMax = 8;
    if (set && set->has_memory()) {
        std::erase_if(formers, [&](const auto& one) { return one->version() == set->version(); });
        formers.insert(formers.begin(), std::move(set));
        formers.resize(std::min(formers.size(), kFormerSetsMax));
    }
}

// `counters`: empty until the first message under a new set.
std::vector<rules::RuleStatistics> statistics_of(const rules::RuleSet* set,
                                                 std::span<const rules::RuleCounters> counters) {
    std::vector<rules::RuleStatistics> all;
    for (std::size_t i = 0; set != nullptr && i < set->rules().size(); ++i) {
        const rules::RuleInfo& rule = set->rules()[i];
        rules::RuleStatistics& one = all.emplace_back();
        one.id = rule.id;
        one.enabled = rule.enabled;
        for (const rules::ActionInfo& action : rule.actions) {
            one.actions.push_back(action.kind);
        }
        for (const rules::ActionInfo& action : rule.error_actions) {
            one.error_actions.push_back(action.kind);
        }
        if (!counters.empty()) {
            one.counters = counters[i];
        }
    }
    return all;
}

}  // namespace

LaneRouter::InUse::InUse(Set rules) : set(std::move(rules)) {
    sampler.reset(set);
    if (set) {
        counters = set->make_counters();
    }
}

LaneRouter::LaneRouter(std::string node_id, std::uint64_t seed, const rules::EvalLimits& limits,
                       NodeParts parts)
    : node_id_(std::move(node_id)),
      random_(seed),
      ids_(new_incarnation()),
      evaluator_(limits),
      parts_(std::move(parts)) {}

void LaneRouter::activate(Set rules) {
    const std::lock_guard lock(mutex_);
    retire(std::exchange(wanted_.canary, nullptr), wanted_.formers);
    retire(std::exchange(wanted_.active, std::move(rules)), wanted_.formers);
    wanted_.activated = true;
    changed_.store(true, std::memory_order_release);
}

void LaneRouter::try_canary(Set rules, std::uint32_t share) {
    const std::lock_guard lock(mutex_);
    retire(std::exchange(wanted_.canary, std::move(rules)), wanted_.formers);
    wanted_.share = share;
    changed_.store(true, std::memory_order_release);
}

void LaneRouter::confirm_streams(Set rules, std::set<std::string> waiting) {
    const std::lock_guard lock(mutex_);
    if (rules != wanted_.confirmed || waiting != wanted_.waiting) {
        wanted_.confirmed = std::move(rules);
        wanted_.waiting = std::move(waiting);
        changed_.store(true, std::memory_order_release);
    }
}

std::uint64_t LaneRouter::version() const {
    const std::lock_guard lock(mutex_);
    return wanted_.active ? wanted_.active->version() : 0;
}

std::vector<rules::RuleStatistics> LaneRouter::statistics() const {
    const std::lock_guard lock(mutex_);
    return statistics_of(
        wanted_.active.get(),
        std::span(using_.counters).first(wanted_.activated ? 0 : using_.counters.size()));
}

CanaryCounts LaneRouter::canary_counts() const {
    const std::lock_guard lock(mutex_);
    if (trial_.canary.set != wanted_.canary) {
        return {0, statistics_of(wanted_.canary.get(), {}),
                statistics_of(wanted_.active.get(), {})};
    }
    return {trial_.tried, statistics_of(wanted_.canary.get(), trial_.canary.counters),
            statistics_of(trial_.compared.set.get(), trial_.compared.counters)};
}

// Without the lock, since only this thread writes the counters. The sets' times may be far apart.
void LaneRouter::adopt() const {
    if (!changed_.load(std::memory_order_acquire)) {
        return;
    }
    const std::lock_guard lock(mutex_);
    if (trial_.canary.set != wanted_.canary) {
        trial_.canary = InUse(wanted_.canary);
        trial_.compared = InUse(wanted_.canary ? wanted_.active : nullptr);
        trial_.tried = 0;
    }
    if (std::exchange(wanted_.activated, false)) {
        using_ = InUse(wanted_.active);
    }
    trial_.share = wanted_.share;
    ++generation_;
    has_streams_ = has_streams_ || (wanted_.active && wanted_.active->has_streams()) ||
                   (wanted_.canary && wanted_.canary->has_streams());
    changed_.store(false, std::memory_order_release);
}

bool LaneRouter::interested(std::string_view topic) const {
    adopt();
    return (using_.set && using_.set->interested(topic)) ||
           (trial_.canary.set && trial_.canary.set->interested(topic)) ||
           rules::is_birth_topic(topic);
}

std::uint64_t LaneRouter::generation() const {
    adopt();
    return generation_;
}

bool LaneRouter::has_streams() const {
    adopt();
    return has_streams_;
}

// A canary adds streams, but changes none of the active set.
std::vector<std::string> LaneRouter::declarations() const {
    adopt();
    const std::lock_guard lock(mutex_);
    std::vector<std::string> commands;
    for (const InUse* one : {&using_, &trial_.canary}) {
        if (!one->set) {
            break;
        }
        for (const rules::StreamConfig& stream : one->set->streams()) {
            if (one == &using_ || using_.set->find_stream(stream.name) == nullptr) {
                const bool waits = one == &using_ && (using_.set != wanted_.confirmed ||
                                                      wanted_.waiting.contains(stream.name));
                streaming::encode(
                    {}, streaming::Declare{stream.name, stream.settings, stream.left_out, waits},
                    commands.emplace_back());
            }
        }
    }
    return commands;
}

EventMask LaneRouter::events() const {
    const bool has_presence = parts_.has_presence_events && parts_.has_presence_events();
    const std::lock_guard lock(mutex_);
    return (has_presence ? kPresenceEvents : 0) | (wanted_.active ? wanted_.active->events() : 0) |
           (wanted_.canary ? wanted_.canary->events() : 0);
}

bool LaneRouter::reads_messages() const {
    const std::lock_guard lock(mutex_);
    return (wanted_.active && wanted_.active->reads_messages()) ||
           (wanted_.canary && wanted_.canary->reads_messages());
}

// The version is the seed, so that it is not always the same clients who try new rules.
LaneRouter::InUse& LaneRouter::in_charge_of(const rules::MessageView& message) {
    const bool tried =
        trial_.canary.set && hash64(message.clientid.empty() ? message.topic : message.clientid,
                                    trial_.canary.set->version()) %
                                     kWholeShare <
                                 trial_.share;
    return tried ? trial_.canary : using_;
}

bool LaneRouter::route_alone(const Set& set, std::uint32_t rule, const Publish& publish, SetMs at,
                             std::string& outputs) {
    if (using_.set != set) {
        using_ = InUse(set);
    }
    only_rule_ = rule;
    using_.counters[rule].over_budget_in_row = 0;
    route(publish, at, outputs);
    return evaluation_.failures.empty();
}

std::uint64_t LaneRouter::route(const Publish& publish, SetMs now, std::string& outputs) {
    adopt();
    if (!using_.set) {
        return 0;
    }
    rules::MessageView message;
    message.clientid = publish.client_id;
    if (!publish.username.empty()) {
        message.username = publish.username;
    }
    message.topic = publish.topic;
    message.qos = publish.qos;
    message.retain = publish.retain;
    message.timestamp_ms = now;
    if (!publish.peer_host.empty()) {
        message.peerhost = publish.peer_host;
    }
    if (!publish.device.empty()) {
        const DeviceFacts device = decode_device_facts(publish.device);
        message.registry.product = device.product;
        message.registry.device = device.name;
        message.registry.tags = device.tags;
        if (std::string_view tags = device.tags; !take_gateway(tags).empty()) {
            scratch_.sub_device.assign(device.product).append("/").append(device.name);
            message.clientid = scratch_.sub_device;
        }
    }
    if (publish.expiry_s != 0) {
        message.properties.message_expiry_s = publish.expiry_s;
    }
    message.session_epoch = publish.epoch;
    return evaluate(message, publish.body, now, outputs);
}

namespace {

std::optional<std::string_view> given(std::string_view text) {
    return text.empty() ? std::nullopt : std::optional(text);
}

std::string_view gateway_of(const Event& event) {
    return event.kind <= EventKind::kClientDisconnected ? event.from_client_id : std::string_view();
}

rules::EventView view_of(const Event& event) {
    rules::EventView view;
    view.kind = event.kind;
    view.reason = given(event.reason);
    view.from_clientid = gateway_of(event).empty() ? given(event.from_client_id) : std::nullopt;
    (event.has_cause() ? view.cause : view.key) = given(event.key);
    switch (event.kind) {
        case EventKind::kClientConnected:
        case EventKind::kClientConnack:
            view.session_present = event.session_present;
            view.clean_start = event.clean_start;
            view.session_expiry_s = event.session_expiry_interval_s;
            break;
        case EventKind::kClientDisconnected:
            view.session_expiry_s = event.session_expiry_interval_s;
            break;
        case EventKind::kQueueDeadLetter:
            (event.is_sink ? view.sink : view.queue) = event.queue;
            view.dead_letter = given(event.dead_letter);
            view.has_message = true;
            break;
        case EventKind::kMessageDelivered:
        case EventKind::kMessageAcked:
        case EventKind::kMessageDropped:
        case EventKind::kAlarmRaised:
        case EventKind::kAlarmCleared:
        case EventKind::kShadowUpdated:
        case EventKind::kCommandEnded:
        case EventKind::kJobStopped:
            view.has_message = true;
            break;
        default:
            break;
    }
    return view;
}

}  // namespace

std::uint64_t LaneRouter::route_event(const Event& event, SetMs now, std::string& outputs) {
    adopt();
    if (parts_.features_of && (mask_of(event.kind) & kPresenceEvents) != 0 &&
        parts_.features_of(owner_in(event.device)).presence_events) {
        append_aws_presence(event, outputs);
    }
    const auto wants = [&](const InUse& one) {
        return one.set && (one.set->events() & mask_of(event.kind)) != 0;
    };
    if (!wants(using_) && !wants(trial_.canary)) {
        return 0;
    }
    const rules::EventView view = view_of(event);
    rules::MessageView message;
    message.event = &view;
    message.clientid = event.client_id;
    message.username = given(event.username);
    message.peerhost = given(event.peer_host);
    if (!event.device.empty()) {
        message.registry.product = owner_in(event.device);
        message.registry.device = member_in(event.device);
        scratch_.sub_device.clear();
        append_gateway(gateway_of(event), scratch_.sub_device);
        message.registry.tags = scratch_.sub_device;
    }
    message.topic = event.topic;
    message.qos = event.qos;
    message.retain = event.retain;
    message.timestamp_ms = event.at;
    message.session_epoch = event.session_epoch;
    return evaluate(message, event.body, now, outputs);
}

std::uint64_t LaneRouter::evaluate(rules::MessageView& message, std::string_view wire_body,
                                   SetMs now, std::string& outputs) {
    const BodyView body = parse_body(wire_body);
    Properties properties;
    parse(body.properties, properties);
    const std::uint64_t first = random_.next();
    const std::array<char, 32> id = hex_id(first, random_.next());
    message.id = std::string_view(id.data(), id.size());
    message.trace_id = message.id;
    message.payload = body.payload;
    message.received_at_ms = now;
    message.node = node_id_;
    message.properties.user = properties.user;
    message.properties.content_type = properties.forward.content_type;
    message.properties.response_topic = properties.forward.response_topic;
    message.properties.correlation_data = properties.forward.correlation_data;
    message.properties.payload_is_utf8 = properties.forward.payload_is_utf8;
    message.mark = wire_body.substr(0, wire_body.size() - unmarked(wire_body).size());
    return run(in_charge_of(message), message, nullptr, {now, random_}, outputs);
}

void LaneRouter::count(InUse& rules, const rules::MessageView& message, const keyed::DeferredRun* recall,
                       const rules::EvalContext& context) {
    if (recall == nullptr) {
        evaluator_.evaluate(*rules.set, message, context, rules.counters, evaluation_);
    } else if (const auto rule = rules.set->rule_for(*recall)) {
        evaluator_.recall(*rules.set, {*rule, *recall, message}, context, rules.counters,
                          evaluation_);
    }
}

std::uint64_t LaneRouter::run(InUse& rules, const rules::MessageView& message,
                              const keyed::DeferredRun* recall, rules::EvalContext context,
                              std::string& outputs, const rules::RunAgain* again) {
    context.only_rule = only_rule_;
    context.features_of = &parts_.features_of;
    // A birth of the past must not replace today's.
    context.knows_births = only_rule_ == rules::EvalContext::kAllRules;
    context.level = level_;
    // A backfill leaves its records where they are.
    context.parks = only_rule_ == rules::EvalContext::kAllRules;
    {
        const std::lock_guard lock(mutex_);
        if (&rules == &trial_.canary && again == nullptr) {
            Random same = random_;
            trial_.tried += recall == nullptr ? 1 : 0;
            count(trial_.compared, message, recall,
                  {.now_ms = context.now_ms, .random = same, .level = context.level});
        }
        steps_.begin(*rules.set, message, context, recall != nullptr || again != nullptr);
        if (again != nullptr) {
            evaluator_.run_again(*rules.set, *again, context, rules.counters, evaluation_);
        } else {
            count(rules, message, recall, context);
        }
    }
    // A redrive keeps the first run's time, so that its row does not pass for the newest.
    const SetMs made_at = again == nullptr    ? context.now_ms
                          : recall != nullptr ? recall->at
                                              : message.timestamp_ms;
    if (evaluation_.rejected) {
        const rules::Output& said = evaluation_.rejection();
        append_route_output({RouteKind::kRejection, {}, said.body, {}, 0, 0, false, {}}, outputs);
    }
    for (const rules::Output& output : evaluation_.outputs) {
        append(output, made_at, outputs);
    }
    for (const rules::Remembered& one : evaluation_.remembered) {
        RouteOutput route;
        route.kind = RouteKind::kObservation;
        route.target = one.key;
        route.body = one.observation;
        append_route_output(route, outputs);
    }
    append_parked(*rules.set, evaluation_, steps_.mark(), outputs);
    steps_.end();
    if (!evaluation_.failures.empty() && tell_) {
        const auto now = static_cast<MonoMs>(std::chrono::steady_clock::now().time_since_epoch() /
                                             std::chrono::milliseconds(1));
        for (FailedRule& one :
             rules.sampler.pick(evaluation_.failures, rules.counters, message, now)) {
            tell_(std::move(one));
        }
    }
    return rules.set->version();
}

namespace {

// Appends what the output owes to its sink to `body`.
void append_request(const rules::Output& output, SetMs now, rules::DeliveryIds& ids,
                    RuleSteps& steps, std::string& body) {
    rules::HttpRequestView request;
    request.method = output.method;
    request.path = output.path;
    request.body = output.body;
    std::string made_at;
    if (output.kind >= rules::ActionKind::kPostgres) {
        made_at = std::to_string(now);
        request.headers = {{rules::kIdProperty, ids.next()}, {rules::kMadeAtProperty, made_at}};
    }
    for (const rules::Property& header : output.properties) {
        request.headers.push_back(rules::HttpHeaderView{header.name, header.value});
    }
    rules::append_http_request(request, body, steps.carried());
}

}  // namespace

void LaneRouter::append(const rules::Output& output, SetMs now, std::string& outputs) {
    RouteOutput route;
    route.target = output.target;
    route.key = output.key;
    route.delay_s = output.delay_s;
    route.qos = output.qos;
    route.retain = output.retain;
    scratch_.body = steps_.mark();
    scratch_.tags.clear();
    switch (output.kind) {
        case rules::ActionKind::kReject:
            return;
        case rules::ActionKind::kQueue:
            route.kind = RouteKind::kQueue;
            append_body(steps_.carried(), output.body, scratch_.body);
            for (const std::string& tag : output.tags) {
                ByteWriter(scratch_.tags).string(tag);
            }
            route.tags = scratch_.tags;
            break;
        case rules::ActionKind::kStream:
            route.kind = RouteKind::kStream;
            append_body(output.forwarded, output.body, scratch_.body);
            break;
        case rules::ActionKind::kShadow: {
            route.kind = RouteKind::kShadow;
            route.key = {};
            const std::string change = shadow::read_update(output.body).change.value_or("");
            encode(shadow::Request{shadow::Sender::kRule,
                                   output.target,
                                   output.key,
                                   shadow::UpdateShadow{{}, change},
                                   {},
                                   true},
                   scratch_.body);
            break;
        }
        case rules::ActionKind::kRepublish: {
            route.kind = RouteKind::kRepublish;
            mqtt::ForwardProperties forward;
            for (const rules::Property& property : output.properties) {
                forward.user_properties.push_back(
                    mqtt::UserProperty{property.name, property.value});
            }
            scratch_.properties.clear();
            // The engine has bounded names and values; one that does not fit is left out whole.
            if (!mqtt::append_forward_properties(forward, scratch_.properties)) {
                scratch_.properties.clear();
            }
            append_body(scratch_.properties, output.body, scratch_.body);
            break;
        }
        default:
            route.kind = RouteKind::kSink;
            route.tags = output.original;
            route.delay_s = evaluator_.limits().parks ? output.gives_way_after_s : 0;
            append_request(output, now, ids_, steps_, scratch_.body);
            break;
    }
    route.body = scratch_.body;
    append_route_output(route, outputs);
}

}  // namespace causeway::router

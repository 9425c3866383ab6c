// What apps send and consume by HTTP.
#include "gateway/admin/api/messages_api.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <system_error>
#include <utility>

#include "core/message/body.h"
#include "core/message/command.h"
#include "core/message/output.h"
#include "core/message/own_topic.h"
#include "core/message/queue_name.h"
#include "core/message/topic.h"
#include "gateway/admin/api/json_body.h"

namespace causeway::api {
namespace {

constexpr std::uint32_t kReceiveMax = 256;
constexpr std::uint32_t kWaitMaxS = 30;
constexpr std::uint32_t kVisibilityMaxS = 43'200;
constexpr std::uint32_t kDelayMaxS = 7 * 86'400;
constexpr std::size_t kReceiptsMax = 1'000;
constexpr MonoMs kLookAgainMs = 5'000;

struct Receipt {
    GroupId set;
    QueueReceipt receipt;
};

// "SET.N.LEASE"
std::optional<Receipt> parse_receipt(std::string_view text) {
    std::array<std::uint64_t, 3> numbers{};
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        const std::size_t dot = text.find('.');
        const bool last = i + 1 == numbers.size();
        if (last != (dot == std::string_view::npos)) {
            return std::nullopt;
        }
        const std::string_view digits = text.substr(0, dot);
        const char* end = digits.data() + digits.size();
        const auto [at, fault] = std::from_chars(digits.data(), end, numbers[i]);
        if (fault != std::errc{} || at != end) {
            return std::nullopt;
        }
        text.remove_prefix(last ? text.size() : dot + 1);
    }
    if (numbers[0] > ~std::uint32_t{0}) {
        return std::nullopt;
    }
    return Receipt{GroupId(static_cast<std::uint32_t>(numbers[0])),
                   QueueReceipt{numbers[1], numbers[2]}};
}

io::HttpResponse refusal_of(ResultCode code) {
    switch (code) {
        case ResultCode::kQuotaExceeded:
            return error(507, "quota exceeded: the queue or the disk is full");
        case ResultCode::kNotFound:
            return error(404, "no such queue");
        default:
            return error(503, "the core did not take the request: try again");
    }
}

}  // namespace

MessagesApi::MessagesApi(io::Loop& loop)
    : loop_(loop), poll_timer_(loop, [this] { on_poll_timer(); }) {}

// A message of nobody's session: QoS 1, through the rules, answered when it is applied.
void MessagesApi::publish(const io::HttpRequest& request, io::HttpResponder responder,
                          const access::Principal& who) {
    if (request.method != "POST") {
        responder.respond(not_allowed(request, "POST"));
        return;
    }
    const auto body = parse_body(request, {"topic", "payload", "encoding", "retain"});
    if (!body) {
        responder.respond(body.error());
        return;
    }
    const auto payload = payload_of(*body);
    const Json topic = body->value("topic", Json());
    const Json retain = body->value("retain", Json(false));
    const std::string name = topic.is_string() ? topic.get<std::string>() : "";
    if (!payload || !retain.is_boolean() || !valid_topic_name(name) || is_own_topic(name)) {
        responder.respond(error(400,
                                "topic must be a topic's name and none of the hub's own ($SYS, "
                                "$share, $queue, $events), payload a string (with encoding utf8 "
                                "or base64), retain a boolean"));
        return;
    }
    if (!access::may_publish(who, name)) {
        responder.respond(error(403, "the token's topics do not allow this one"));
        return;
    }
    if (!accepts(name, responder)) {
        return;
    }
    Publish command;
    command.topic = name;
    const std::string message = make_body({}, *payload);
    command.body = message;
    command.qos = 1;
    command.retain = retain.get<bool>();
    Pending pending(Kind::kPublish, std::move(responder), {});
    submit_message(Ask{add(std::move(pending)), submitter_->home(name), {}}, command);
}

void MessagesApi::handle(std::string_view path, const io::HttpRequest& request,
                         io::HttpResponder responder) {
    const std::size_t slash = path.find('/');
    const std::string queue(path.substr(0, slash));
    const std::string_view action = slash == std::string_view::npos ? "" : path.substr(slash + 1);
    if (!is_queue_name(queue)) {
        responder.respond(error(400, "a queue name is 1 to 128 of A-Z a-z 0-9 - _ ."));
        return;
    }
    if (action != "messages" && action != "receive" && action != "ack") {
        responder.respond(error(404, "use messages, receive or ack behind the queue's name"));
        return;
    }
    if (request.method != "POST") {
        responder.respond(not_allowed(request, "POST"));
        return;
    }
    if (!accepts(queue, responder)) {
        return;
    }
    if (action == "messages") {
        send(queue, request, std::move(responder));
    } else if (action == "receive") {
        receive(queue, request, std::move(responder));
    } else {
        acknowledge(queue, request, std::move(responder));
    }
}

bool MessagesApi::accepts(const std::string& queue, io::HttpResponder& responder) {
    if (submitter_->available(submitter_->home(queue))) {
        return true;
    }
    io::HttpResponse busy = error(503, "the set has no leader: try again");
    busy.headers.emplace_back("Retry-After", "1");
    responder.respond(std::move(busy));
    return false;
}

std::uint64_t MessagesApi::add(Pending pending) {
    const std::uint64_t id = next_id_++;
    pending_.emplace(id, std::move(pending));
    waiters_->store(pending_.size());
    return id;
}

// Out of the table first: the answer lets the connection's next request in, which is added to it.
void MessagesApi::conclude(std::uint64_t id, io::HttpResponse response) {
    auto over = pending_.extract(id);
    waiters_->store(pending_.size());
    over.mapped().responder.respond(std::move(response));
}

template <typename Command>
std::uint64_t MessagesApi::prepare(Ask ask, const Command& command) {
    scratch_.clear();
    encode(CommandHeader{}, command, scratch_);
    const std::uint64_t id = next_ask_++;
    asks_.emplace(id, std::move(ask));
    return id;
}

// Receives and acknowledgements are small, and free room: they wait for none.
template <typename Command>
void MessagesApi::submit(Ask ask, const Command& command) {
    const GroupId set = ask.set;
    const std::uint64_t id = prepare(std::move(ask), command);
    submitter_->submit_to(set, scratch_, CommandTag{0, 1, id});
}

template <typename Command>
void MessagesApi::submit_message(Ask ask, const Command& command) {
    const GroupId set = ask.set;
    const bool first = std::none_of(held_.begin(), held_.end(),
                                    [set](const Held& held) { return held.set == set; });
    const std::uint64_t id = prepare(std::move(ask), command);
    if (first && submitter_->has_room(set)) {
        submitter_->submit_to(set, scratch_, CommandTag{0, 1, id});
    } else {
        held_.push_back(Held{set, scratch_, id});
        pending_.at(asks_.at(id).pending).responder.on_gone([this, id] { give_up(id); });
    }
}

// Who gave up may send it again.
void MessagesApi::give_up(std::uint64_t ask) {
    const auto found = std::find_if(held_.begin(), held_.end(),
                                    [ask](const Held& held) { return held.ask == ask; });
    if (found != held_.end()) {
        held_.erase(found);
        on_result_lost(CommandTag{0, 1, ask}, false);
    }
}

void MessagesApi::on_room() {
    for (Held& held : std::exchange(held_, {})) {
        const CommandTag tag{0, 1, held.ask};
        if (!submitter_->available(held.set)) {
            on_result_lost(tag, false);
        } else if (submitter_->has_room(held.set)) {
            submitter_->submit_to(held.set, held.command, tag);
        } else {
            held_.push_back(std::move(held));
        }
    }
}

void MessagesApi::send(const std::string& queue, const io::HttpRequest& request,
                       io::HttpResponder responder) {
    const auto body = parse_body(request, {"payload", "encoding", "key", "delay_s"});
    if (!body) {
        responder.respond(body.error());
        return;
    }
    const auto payload = payload_of(*body);
    const auto delay = number(*body, "delay_s", 0, kDelayMaxS, 0);
    const Json key = body->value("key", Json(""));
    if (!payload || !delay || !key.is_string()) {
        responder.respond(error(400,
                                "payload must be a string (with encoding utf8 or base64), "
                                "key a string, delay_s a whole number up to 604800"));
        return;
    }
    QueueSend command;
    command.queue = queue;
    const std::string key_text = key.get<std::string>();
    command.key = key_text;
    const std::string message = make_body({}, *payload);
    command.body = message;
    command.delay_s = static_cast<std::uint32_t>(*delay);
    Pending pending(Kind::kSend, std::move(responder), queue);
    submit_message(Ask{add(std::move(pending)), submitter_->home(queue), {}}, command);
}

void MessagesApi::receive(const std::string& queue, const io::HttpRequest& request,
                          io::HttpResponder responder) {
    const auto body = parse_body(request, {"max", "visibility_timeout_s", "wait_s"});
    if (!body) {
        responder.respond(body.error());
        return;
    }
    const auto max = number(*body, "max", 1, kReceiveMax, 1);
    const auto visibility = number(*body, "visibility_timeout_s", 1, kVisibilityMaxS, 0);
    const auto wait = number(*body, "wait_s", 0, kWaitMaxS, 0);
    if (!max || !visibility || !wait) {
        responder.respond(error(400,
                                "max is 1 to 256, visibility_timeout_s 1 to 43200, "
                                "wait_s 0 to 30"));
        return;
    }
    Pending pending(Kind::kReceive, std::move(responder), queue);
    pending.max = static_cast<std::uint32_t>(*max);
    pending.visibility_timeout_s = static_cast<std::uint32_t>(*visibility);
    pending.wait_until = *wait == 0 ? 0 : loop_.now_ms() + *wait * 1000;
    submit_receive(add(std::move(pending)));
}

// Every set that can be reached is asked, one after the other, until one has something.
void MessagesApi::submit_receive(std::uint64_t id) {
    Pending& pending = pending_.at(id);
    pending.waiting = false;
    pending.woken = false;
    pending.asked = 0;
    pending.due_in = 0;
    ask_next(id);
}

void MessagesApi::ask_next(std::uint64_t id) {
    Pending& pending = pending_.at(id);
    const std::vector<GroupId>& sets = submitter_->sets();
    while (pending.asked < sets.size()) {
        const GroupId set = sets[(id + pending.asked) % sets.size()];
        ++pending.asked;
        if (submitter_->available(set)) {
            QueueReceive command;
            command.queue = pending.queue;
            command.max = pending.max;
            command.visibility_timeout_s = pending.visibility_timeout_s;
            submit(Ask{id, set, {}}, command);
            return;
        }
    }
    const MonoMs now = loop_.now_ms();
    if (pending.wait_until <= now || pending.responder.gone()) {
        conclude(id, ok(Json{{"messages", Json::array()}}));
        return;
    }
    pending.waiting = true;
    // What another node tells may be lost on the way.
    MonoMs again = pending.woken ? 0 : kLookAgainMs;
    if (pending.due_in != 0) {
        again = std::min(again, pending.due_in);
    }
    pending.retry_at = now + again;
    arm_poll_timer();
}

void MessagesApi::acknowledge(const std::string& queue, const io::HttpRequest& request,
                              io::HttpResponder responder) {
    const auto body = parse_body(request, {"receipts"});
    if (!body) {
        responder.respond(body.error());
        return;
    }
    const auto receipts = body->find("receipts");
    Pending pending(Kind::kAck, std::move(responder), queue);
    std::map<GroupId, Ask> by_set;
    std::map<GroupId, QueueAck> commands;
    bool good = receipts != body->end() && receipts->is_array() && !receipts->empty() &&
                receipts->size() <= kReceiptsMax;
    for (std::size_t i = 0; good && i < receipts->size(); ++i) {
        const Json& text = (*receipts)[i];
        const auto receipt =
            text.is_string() ? parse_receipt(text.get_ref<const std::string&>()) : std::nullopt;
        good = receipt.has_value();
        if (good) {
            QueueAck& command = commands[receipt->set];
            command.queue = queue;
            command.receipts.push_back(receipt->receipt);
            by_set[receipt->set].receipts.push_back(text.get<std::string>());
        }
    }
    if (!good) {
        pending.responder.respond(
            error(400, "receipts must be 1 to 1000 receipts as receive gave them"));
        return;
    }
    const std::vector<GroupId>& sets = submitter_->sets();
    for (const auto& [set, ask] : by_set) {
        if (std::find(sets.begin(), sets.end(), set) == sets.end()) {
            pending.responder.respond(error(400, "a receipt of a set there is not"));
            return;
        }
    }
    pending.asks = by_set.size();
    const std::uint64_t id = add(std::move(pending));
    for (auto& [set, ask] : by_set) {
        ask.pending = id;
        ask.set = set;
        submit(std::move(ask), commands[set]);
    }
}

void MessagesApi::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    const auto asked = asks_.extract(tag.token);
    if (!asked) {
        return;
    }
    const Ask& ask = asked.mapped();
    const auto found = pending_.find(ask.pending);
    if (found == pending_.end()) {
        return;
    }
    const Kind kind = found->second.kind;
    if (kind == Kind::kReceive) {
        answer_receive(ask, code, detail);
    } else if (kind == Kind::kAck) {
        answer_ack(ask, code, detail);
    } else if (kind == Kind::kPublish) {
        const bool taken = code == ResultCode::kOk || code == ResultCode::kNoSubscribers;
        conclude(ask.pending,
                 taken ? ok(Json{{"subscribers", code == ResultCode::kOk}}) : refusal_of(code));
    } else {
        ByteReader in(detail);
        conclude(ask.pending,
                 code == ResultCode::kOk ? ok(Json{{"id", in.varint()}}, 201) : refusal_of(code));
    }
}

void MessagesApi::on_result_lost(const CommandTag& tag, bool sent) {
    const auto asked = asks_.extract(tag.token);
    auto lost = asked ? pending_.extract(asked.mapped().pending) : decltype(pending_)::node_type{};
    if (lost) {
        waiters_->store(pending_.size());
        lost.mapped().responder.respond(
            error(503, sent ? "the outcome is not known: the core was lost"
                            : "nothing was done: the set has no leader; try again"));
    }
}

void MessagesApi::answer_ack(const Ask& ask, ResultCode code, std::string_view detail) {
    Pending& pending = pending_.at(ask.pending);
    if (code != ResultCode::kOk) {
        conclude(ask.pending, refusal_of(code));
        return;
    }
    for (std::size_t i = 0; i < ask.receipts.size() && i < detail.size(); ++i) {
        if (detail[i] == static_cast<char>(ResultCode::kOk)) {
            ++pending.done;
        } else {
            pending.failed.push_back(ask.receipts[i]);
        }
    }
    if (--pending.asks == 0) {
        conclude(ask.pending, ok(Json{{"acknowledged", pending.done}, {"failed", pending.failed}}));
    }
}

void MessagesApi::answer_receive(const Ask& ask, ResultCode code, std::string_view detail) {
    Pending& pending = pending_.at(ask.pending);
    // A queue nobody sent to yet is empty: a consumer may be there first.
    if (code != ResultCode::kOk && code != ResultCode::kNotFound) {
        conclude(ask.pending, refusal_of(code));
        return;
    }
    ByteReader in(detail);
    if (const MonoMs due_in = code == ResultCode::kOk ? in.varint() : 0; due_in != 0) {
        pending.due_in = pending.due_in == 0 ? due_in : std::min(pending.due_in, due_in);
    }
    Json messages = Json::array();
    QueueMessage message;
    while (next_queue_message(in, message)) {
        messages.push_back(to_json(message, ask.set));
    }
    if (messages.empty()) {
        ask_next(ask.pending);
        return;
    }
    conclude(ask.pending, ok(Json{{"messages", messages}}));
}

void MessagesApi::wake(const std::vector<std::string>& queues) {
    std::vector<std::uint64_t> woken;
    for (auto& [id, pending] : pending_) {
        if (!queues.empty() && !std::binary_search(queues.begin(), queues.end(), pending.queue)) {
            continue;
        }
        if (pending.waiting) {
            woken.push_back(id);
        } else {
            pending.woken = true;  // the answer on its way may be from before
        }
    }
    std::sort(woken.begin(), woken.end());  // who came first is served first
    for (const std::uint64_t id : woken) {
        submit_receive(id);
    }
    arm_poll_timer();
}

void MessagesApi::arm_poll_timer() {
    MonoMs next = 0;
    for (const auto& [id, pending] : pending_) {
        if (!pending.waiting) {
            continue;
        }
        for (const MonoMs at : {pending.wait_until, pending.retry_at}) {
            next = at != 0 && (next == 0 || at < next) ? at : next;
        }
    }
    if (next != 0) {
        const MonoMs now = loop_.now_ms();
        poll_timer_.start(next > now ? next - now : 0);
    }
}

void MessagesApi::on_poll_timer() {
    const MonoMs now = loop_.now_ms();
    std::vector<std::uint64_t> due;
    for (const auto& [id, pending] : pending_) {
        const bool over = pending.wait_until <= now || pending.responder.gone();
        const bool retry = pending.retry_at != 0 && pending.retry_at <= now;
        if (pending.waiting && (over || retry)) {
            due.push_back(id);
        }
    }
    std::sort(due.begin(), due.end());
    for (const std::uint64_t id : due) {
        Pending& pending = pending_.at(id);
        if (pending.wait_until <= now || pending.responder.gone()) {
            conclude(id, ok(Json{{"messages", Json::array()}}));
        } else {
            submit_receive(id);
        }
    }
    arm_poll_timer();
}

}  // namespace causeway::api

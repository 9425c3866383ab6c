#include "core/state/shadow/service.h"

#include "core/shadow/firmware.h"
#include "core/shadow/topics.h"
#include "core/state/table/orphaned_rows.h"

namespace causeway::state {
namespace {

// These limit the answers and messages of one entry. Reads are refused first.
constexpr std::uint64_t kOutputBytesForReadsMax = 8U << 20;
constexpr std::uint64_t kOutputBytesMax = 16U << 20;

template <typename... Action>
bool has_action(const shadow::Request& request) {
    return (std::holds_alternative<Action>(request.action) || ...);
}

std::string topic_of_rejection(const shadow::Request& request) {
    if (const auto* malformed = std::get_if<shadow::Malformed>(&request.action)) {
        return std::string(malformed->topic);
    }
    if (has_action<shadow::FirmwareReport>(request)) {
        return shadow::command_topic(request.subject, shadow::kFirmware, shadow::kFirmwareRejected);
    }
    if (has_action<shadow::Reply, shadow::ListWaiting>(request)) {
        return shadow::command_topic(request.subject, request.name, "rejected");
    }
    return shadow::shadow_topic(request.subject, request.name,
                                has_action<shadow::GetShadow>(request)      ? "get/rejected"
                                : has_action<shadow::DeleteShadow>(request) ? "delete/rejected"
                                                                            : "update/rejected");
}

// Returns whether the name is valid, and the subject can be the first two levels of a topic.
bool has_valid_names(const shadow::Request& request) {
    const std::string_view subject = request.subject;
    if (!request.name.empty() && !shadow::is_name(request.name)) {
        return false;
    }
    if (has_action<shadow::DefineJob, shadow::Enroll, shadow::Outcome, shadow::SteerJob,
                   shadow::Report>(request)) {
        return subject.ends_with('/') && shadow::is_name(subject.substr(0, subject.size() - 1));
    }
    return shadow::is_addressable(subject);
}

}  // namespace

bool ShadowService::load() {
    const bool ok = table_.load() && jobs_.load();
    commands_.refresh_next_timer();
    return ok;
}

shadow::Answer ShadowService::apply_request(const shadow::Request& request) {
    const shadow::Stamp stamp{context_.date() / 1000, request.token};
    if (!has_valid_names(request)) {
        return shadow::rejection(400, "this is not the name of a device, a shadow or a job", stamp);
    }
    const auto apply = [&](const auto& action) {
        if constexpr (requires { shadows_.apply(request, action); }) {
            return shadows_.apply(request, action);
        } else if constexpr (requires { commands_.apply(request, action); }) {
            return commands_.apply(request, action);
        } else if constexpr (requires { jobs_.apply(request, action); }) {
            return jobs_.apply(request, action);
        } else if constexpr (requires { executions_.apply(request, action); }) {
            return executions_.apply(request, action);
        } else if constexpr (requires { firmware_.apply(request, action); }) {
            return firmware_.apply(request, action);
        } else {
            return shadow::rejection(action.status, action.why, stamp);
        }
    };
    const bool is_busy = has_action<shadow::GetShadow, shadow::ListWaiting>(request)
                             ? notifier_.entry_output_exceeds(kOutputBytesForReadsMax)
                             : shadow::waits(request.sender) && !entry_has_answer_capacity();
    shadow::Answer given = is_busy
                               ? shadow::rejection(429, "too many ask at once: try again", stamp)
                               : std::visit(apply, request.action);
    const bool is_rejected = given.status >= 400 && request.sender != shadow::Sender::kSet;
    table_.mutable_totals().rejected += is_rejected ? 1 : 0;
    if (shadow::waits(request.sender)) {
        notifier_.count_output_bytes(given.json.size());
    } else if (is_rejected) {
        notifier_.publish(topic_of_rejection(request), [&given] { return given.json; });
    }
    return given;
}

bool ShadowService::entry_has_answer_capacity() const {
    return !notifier_.entry_output_exceeds(kOutputBytesMax);
}

void ShadowService::apply_requests_for_this_set() {
    while (const auto bytes = notifier_.take_request_for_this_set()) {
        if (shadow::Request request; decode(*bytes, request)) {
            notifier_.continue_trace_of_body(*bytes);
            apply_request(request);
        }
    }
    notifier_.continue_trace_of_body({});
}

ResultCode ShadowService::apply(ByteReader& in, std::string& detail) {
    shadow::Request request;
    if (!decode(in, request)) {
        return ResultCode::kInvalid;
    }
    encode(context_.layout.owns(request.subject) ? apply_request(request)
                                                 : shadow::Answer{shadow::Answer::kMoved, {}},
           detail);
    apply_requests_for_this_set();
    return ResultCode::kOk;
}

void ShadowService::apply_or_forward_request(std::string_view subject, std::string_view request) {
    shadow::Request read;
    if (!context_.layout.owns(subject)) {
        notifier_.send_request(subject, request);
    } else if (decode(request, read) && read.subject == subject) {
        notifier_.continue_trace_of_body(request);
        const shadow::Answer given = apply_request(read);
        if (read.sender == shadow::Sender::kWaitingDevice) {
            answer_for_waiting_device_.clear();
            encode(given, answer_for_waiting_device_);
        }
        apply_requests_for_this_set();
    }
}

void ShadowService::receive_from_peer(std::string_view request, bool from_event) {
    // A request for another set is passed on: after a recovery it may have reached the wrong one.
    if (shadow::Request read;
        decode(request, read) && (!context_.half.for_both || context_.layout.owns(read.subject))) {
        context_.from_event = from_event;
        notifier_.send_request(read.subject, request);
        apply_requests_for_this_set();
        context_.from_event = false;
    }
}

void ShadowService::erase_device_rows(std::string_view device) {
    if (totals().rows != 0 && shadow::is_addressable(device)) {
        shadows_.erase_device_rows(device);
        commands_.erase_device_rows(device);
        apply_requests_for_this_set();
    }
}

void ShadowService::run_due_work(bool skips_jobs) {
    commands_.run_due_timers();
    if (!skips_jobs) {
        jobs_.advance_due_job();
    }
    apply_requests_for_this_set();
}

void ShadowService::end_entry() {
    commands_.refresh_next_timer();
    jobs_.write_changed_jobs();
    notifier_.reset_entry_output_bytes();
    answer_for_waiting_device_.clear();
}

SetMs ShadowService::next_timer() const {
    return earlier(commands_.next_timer(), jobs_.next_timer());
}

void ShadowService::apply_split() {
    if (context_.half.child && totals().rows != 0) {
        const shadow::Totals before = totals();
        shadow::Totals& kept = table_.mutable_totals();
        kept = {before.rows, before.bytes, before.shadows, 0, 0, {}};
        kept.commands[shadow::State::kPending] = before.commands[shadow::State::kPending];
    }
}

bool ShadowService::erase_orphaned_rows(std::string& cursor) {
    return erase_rows_moved_by_split(context_, Table::kShadow, ShadowTable::kSubjectOffsetInKey,
                                     cursor, [this](std::string_view key) {
                                         const auto kind = static_cast<ShadowTable::Kind>(key[1]);
                                         kind == ShadowTable::Kind::kShadow
                                             ? shadows_.erase_row(key)
                                         : kind == ShadowTable::Kind::kCommand
                                             ? commands_.erase_row(key)
                                             : jobs_.erase_row(key);
                                     });
}

shadow::Answer ShadowService::answer_query(const shadow::Query& query) const {
    using Kind = shadow::Query::Kind;
    if (!query.subject.empty() && !context_.layout.owns(query.subject)) {
        return {shadow::Answer::kMoved, {}};
    }
    switch (query.kind) {
        case Kind::kShadows:
            return shadows_.list_shadows(query.subject);
        case Kind::kCommand:
            return stored_commands_.show_command(query);
        case Kind::kCommands:
            return stored_commands_.list_commands(query);
        case Kind::kFileCommand:
            return stored_commands_.show_file(query);
        case Kind::kJob:
            return jobs_.show_job(query);
        case Kind::kJobDevices:
            return jobs_.list_devices(query);
        case Kind::kNotEnrolled:
            return jobs_.list_lacking_devices(query);
        case Kind::kJobs:
        case Kind::kOpenJobs:
            break;
    }
    return jobs_.list_jobs(query);
}

}  // namespace causeway::state

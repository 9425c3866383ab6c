#include "core/shadow/texts.h"

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/shadow/tree.h"

namespace causeway::shadow {
namespace {

// Effect: appends ,"key":value, unless there is no value.
void add_json(std::string_view key, std::string_view value, std::string& out) {
    if (!value.empty()) {
        append_all(out, ",\"", key, "\":", value);
    }
}

void add_text(std::string_view key, std::string_view text, std::string& out) {
    if (!text.empty()) {
        append_all(out, ",\"", key, "\":\"", escaped(text), "\"");
    }
}

// Effect: begins an object. `time_s` is as for append_times().
void begin_state(std::string_view tree, std::string_view delta, std::uint64_t time_s,
                 std::uint64_t version, std::string& out) {
    out += R"({"state":)";
    append_values(tree, out);
    if (!delta.empty()) {
        out.pop_back();
        out += R"(,"delta":)";
        append_values(delta, out);
        out += '}';
    }
    out += R"(,"metadata":)";
    append_times(tree, time_s, out);
    append_all(out, R"(,"version":)", version);
}

std::string stamped(std::string out, const Stamp& stamp) {
    append_all(out, R"(,"timestamp":)", stamp.time_s);
    if (!stamp.token.empty()) {
        append_all(out, R"(,"clientToken":")", stamp.token, "\"");
    }
    out += '}';
    return out;
}

std::string begin_command(std::string_view id, const CommandRow& command,
                          const Calendar& calendar) {
    std::string out = concat(R"({"id":")", escaped(id), "\"");
    add_text("name", command.order.name, out);
    add_json("payload", command.order.payload, out);
    add_text("job", command.job, out);
    const SetMs expires_at = calendar.end_of(command.made_at, command.expires_at());
    append_all(out, R"(,"expires_ms":)", calendar.date(expires_at));
    return out;
}

}  // namespace

std::string escaped(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    for (const char c : text) {
        if (c == '"' || c == '\\') {
            out.append(1, '\\').append(1, c);
        } else if (c == '\n') {
            out += "\\n";
        } else if (static_cast<unsigned char>(c) < 0x20) {
            out.append(c < 0x10 ? "\\u000" : "\\u001").append(1, hex_digit(c));
        } else {
            out += c;
        }
    }
    return out;
}

std::string shadow_json(const ShadowRow& shadow, const Stamp& stamp) {
    std::string out;
    begin_state(shadow.state, delta_of(shadow.state), 0, shadow.version, out);
    return stamped(std::move(out), stamp);
}

std::string accepted_json(std::string_view change, std::uint64_t version, const Stamp& stamp) {
    std::string out;
    begin_state(change, {}, stamp.time_s, version, out);
    return stamped(std::move(out), stamp);
}

std::string delta_json(std::string_view delta, std::uint64_t version, const Stamp& stamp) {
    std::string out;
    begin_state(delta, {}, 0, version, out);
    return stamped(std::move(out), stamp);
}

std::string deleted_json(std::uint64_t version, const Stamp& stamp) {
    return stamped(concat(R"({"version":)", version), stamp);
}

std::string documents_json(const Request& request, const ShadowRow& before, const ShadowRow& after,
                           const Stamp& stamp) {
    std::string out = concat(R"({"device":")", escaped(request.subject), "\"");
    add_text("shadow", request.name, out);
    for (const ShadowRow* shadow : {&before, &after}) {
        if (shadow->exists) {
            out += shadow == &before ? R"(,"previous":)" : R"(,"current":)";
            begin_state(shadow->state, {}, 0, shadow->version, out);
            out += '}';
        }
    }
    return stamped(std::move(out), stamp);
}

Answer rejection(std::uint16_t status, std::string_view why, const Stamp& stamp,
                 const ShadowRow* shadow) {
    std::string out = concat(R"({"code":)", status);
    add_text("message", why, out);
    if (shadow != nullptr) {
        append_all(out, R"(,"version":)", shadow->version, R"(,"state":)");
        append_values(shadow->state, out);
    }
    return {status, stamped(std::move(out), stamp)};
}

std::string request_json(std::string_view id, const CommandRow& command, const Calendar& calendar) {
    return begin_command(id, command, calendar) + "}";
}

std::string command_json(std::string_view device, std::string_view id, const CommandRow& command,
                         const Calendar& calendar) {
    std::string out = begin_command(id, command, calendar);
    add_text("device", device, out);
    add_text("state", name(command.state), out);
    add_json("result", command.result, out);
    add_json("rejected", command.progress.rejected ? "true" : "", out);
    append_all(out, R"(,"created_ms":)", calendar.date(command.made_at));
    if (is_outcome(command.state)) {
        append_all(out, R"(,"ended_ms":)", calendar.date(command.ended_at));
    }
    return out + "}";
}

bool tells_outcome(std::string_view command) {
    return command.substr(command.rfind(',') + 1).starts_with(R"("ended_ms")");
}

std::string job_json(std::string_view name, const JobRow& job, const JobForm& form) {
    constexpr std::array<std::string_view, 6> kPhases = {"choosing",  "running",  "stopped",
                                                         "cancelled", "finished", "deleted"};
    const Plan& plan = job.plan;
    std::string out = concat(R"({"name":")", escaped(name), "\"");
    const bool is_stopping = form.tells_stopping && job.is_stopping();
    add_text("state", is_stopping ? "stopping" : kPhases.at(static_cast<std::size_t>(job.phase)),
             out);
    add_text("reason", job.reason, out);
    add_text("product", plan.product, out);
    add_json("tags", plan.tags, out);
    add_json("search", plan.search, out);
    if (plan.traits.stays_open) {
        add_json("stay_open", job.takes_newcomers() ? "true" : "false", out);
    }
    add_text("file", plan.file.name, out);
    add_text("command", plan.order.name, out);
    add_json("payload", form.with_payload ? plan.order.payload : "", out);
    add_text("command_id", job.id, out);
    std::string stages;
    for (const std::uint8_t percent : plan.stages) {
        append_all(stages, stages.empty() ? "" : ",", percent);
    }
    append_all(out, R"(,"expiry_s":)", plan.order.expiry_s, R"(,"rate":)", plan.rate,
               R"(,"stages":[)", stages, R"(],"stage":)", job.stage + 1, R"(,"stage_wait_s":)",
               plan.stage_wait_s, R"(,"failures_percent_max":)", plan.failures_percent_max,
               R"(,"answers_min":)", plan.answers_min, R"(,"created_ms":)", job.made_at,
               R"(,"devices":{"all":)", job.counts.sum());
    Counts counts = job.counts;
    counts[State::kPending] -= job.rollout.silent;
    for (std::size_t state = 0; state < kStateNames.size(); ++state) {
        if (state != static_cast<std::size_t>(State::kRunning)) {
            append_all(out, ",\"", kStateNames.at(state), "\":", counts.all.at(state));
        } else if (form.with_silent) {
            append_all(out, ",\"", kSilentName, "\":", job.rollout.silent);
        }
    }
    return out + "}}";
}

}  // namespace causeway::shadow

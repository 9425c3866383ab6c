// The operations on jobs for devices.
#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "core/message/level.h"
#include "core/shadow/document.h"
#include "gateway/http/json_body.h"
#include "gateway/shadows/fleet_request.h"
#include "gateway/shadows/job_file.h"

namespace causeway::api::fleet_operations {
namespace {

using JobAction = shadow::SteerJob::Action;

bool is_hexadecimal(std::string_view text, std::size_t digits) {
    return text.size() == digits && std::ranges::all_of(text, absl::ascii_isxdigit);
}

// Checks the form of the hashes that are given, and of the one that is `required`.
void check_hashes(JsonFields firmware, std::string_view required = {}) {
    constexpr std::size_t kHashDigits = 64;
    constexpr std::size_t kMd5Digits = 32;
    if ((required == "sha256" || firmware.names("sha256")) &&
        !is_hexadecimal(firmware.text("sha256"), kHashDigits)) {
        firmware.refuse("sha256", "must be 64 hexadecimal digits, as sha256sum prints them");
    }
    if ((required == "md5" || firmware.names("md5")) &&
        !is_hexadecimal(firmware.text("md5"), kMd5Digits)) {
        firmware.refuse("md5", "must be 32 hexadecimal digits, as md5sum prints them");
    }
}

// Tencent's devices check the size and the MD5, and are told neither a SHA-256 nor a signature.
void check_firmware(JsonFields firmware, bool is_for_tencent) {
    firmware.only({"url", "sha256", "md5", "signature", "version", "size"});
    if (firmware.text("url").find("://") == std::string_view::npos) {
        firmware.refuse("url", "must be the address of the file, such as https://…");
    }
    check_hashes(firmware, is_for_tencent ? "md5" : "sha256");
    if (is_for_tencent) {
        firmware.require("size");
    }
    if (firmware.text("signature").empty() && !is_for_tencent) {
        firmware.refuse("signature", "must be given, in the form that the devices check");
    }
    firmware.text("version");
    firmware.wide("size", 1, std::uint64_t{1} << 53U);
}

// Such a device names an update only by its version.
void check_version_for_tencent(JsonFields& body, const shadow::Order& order) {
    constexpr std::size_t kVersionBytesMax = 32;
    const std::size_t size = text_under(parse_json(order.payload), "version").size();
    if (size == 0 || size > kVersionBytesMax) {
        body.refuse("firmware",
                    "needs a version of 1 to 32 bytes in the dialect tencent, which is the one "
                    R"(that the new firmware reports, as in {"version": "2.1"})");
    }
}

std::vector<std::uint8_t> stages_in(JsonFields& body) {
    std::vector<std::uint8_t> stages;
    const std::size_t min = body.find("stages") == nullptr ? 0 : 1;
    for (const JsonView& item : body.list("stages", min, shadow::kStagesMax)) {
        const std::uint64_t percent = item.number.value_or(0);
        const bool rises = percent <= 100 && percent > (stages.empty() ? 0 : stages.back());
        stages.push_back(rises ? static_cast<std::uint8_t>(percent) : 0);
    }
    if (stages.empty()) {
        return {100};
    }
    if (stages.back() != 100 || std::ranges::count(stages, 0) != 0) {
        body.refuse("stages", "must be percentages that rise to 100, such as [1, 10, 100]");
    }
    return stages;
}

// Each tag has one value, or a list of which a device needs one.
Json job_tags_in(JsonFields& body) {
    constexpr std::size_t kTagsMax = 64;
    constexpr std::size_t kTagBytesMax = 256;
    constexpr std::size_t kValuesMax = 64;  // in all lists
    Json tags = Json::object();
    std::size_t values = 0;
    for (const JsonView& tag : body.members("tags", kTagsMax)) {
        const std::string name(tag.key);
        if (tag.kind == JsonView::Kind::kList) {
            const auto some = body.inner("tags").texts(tag.key, kValuesMax, kTagBytesMax);
            tags[name] = some;
            values += some.size();
            if (some.empty() || values > kValuesMax) {
                body.refuse("tags", "must have no empty list, and at most 64 values in all lists");
            }
        } else if (tag.kind == JsonView::Kind::kText && tag.text.size() <= kTagBytesMax) {
            tags[name] = tag.text;
        } else {
            body.refuse("tags",
                        "must have strings of at most 256 bytes as values, or lists of them");
        }
    }
    return tags;
}

// Only the form is checked here, since the list of devices knows what the conditions mean.
std::string job_search_in(JsonFields& body, const FleetRequest& request) {
    constexpr std::size_t kSearchBytesMax = 16U << 10;
    if (body.find("search") == nullptr) {
        return {};
    }
    body.inner("search").only({"tag", "reported", "desired", "shadow", "prefix", "search", "online",
                               "seen", "seen_since", "not_seen_since", "expires_within", "issuer",
                               "gateway"});
    const Json all = body.failed() ? Json() : parse_json(request.http.body);
    const Json search = all.is_object() ? all.value("search", Json::object()) : Json::object();
    for (const auto& condition : search.items()) {
        const Json& value = condition.value();
        const bool repeats = condition.key() == "tag" || condition.key() == "reported" ||
                             condition.key() == "desired";
        // A condition that is empty by mistake must not choose the whole product.
        const auto is_given = [](const Json& one) {
            return one.is_primitive() && !one.is_null() && one != "";
        };
        if (value.is_array() ? !repeats || value.empty() || !std::ranges::all_of(value, is_given)
                             : !is_given(value)) {
            body.inner("search").refuse(condition.key(),
                                        repeats ? "must be a condition, or a list of them"
                                                : "must be one value that is not empty");
        }
    }
    if (search.contains("online") && body.flag("stay_open")) {
        body.inner("search").refuse("online",
                                    "does not suit a job that stays open, which would miss short "
                                    "connections: use seen or seen_since");
    }
    std::string text = search.empty() ? std::string() : compact_json(search);
    if (text.size() > kSearchBytesMax) {
        body.refuse("search", "has at most 16 KiB");
    }
    return text;
}

shadow::Plan plan_in(FleetRequest& request) {
    JsonFields body = request.body();
    shadow::Plan plan;
    body.require("product");
    plan.product = FleetRequest::name_in(body, "product");
    plan.order = request.order_in(body, "command", 7 * 86'400);
    const bool is_for_tencent =
        request.api.catalogue()->features_of(plan.product).dialect == shadow::Dialect::kTencent;
    if (body.find("file") != nullptr) {
        check_job_with_file(body, plan.order);
        if (body.find("firmware") != nullptr) {
            check_hashes(body.inner("firmware"));
        }
    } else if (body.find("firmware") == nullptr) {
        body.require("command");
    } else if (body.names("command") || body.names("payload")) {
        body.refuse("firmware", "stands in the place of command and payload");
    } else {
        plan.order.name = "firmware";
        check_firmware(body.inner("firmware"), is_for_tencent);
    }
    if (is_for_tencent && !body.names("command")) {
        check_version_for_tencent(body, plan.order);
    }
    plan.tags = compact_json(job_tags_in(body));
    plan.search = job_search_in(body, request);
    plan.traits.stays_open = body.flag("stay_open");
    plan.traits.notifies = request.notifies_devices_of(plan.product);
    const std::size_t placeholders = shadow::count_placeholders(plan.order.payload).all;
    plan.traits.fills = placeholders != 0;
    if (placeholders > shadow::kPlaceholdersMax) {
        body.refuse(body.names("firmware") ? "firmware" : "payload", "has at most 16 placeholders");
    }
    plan.rate = body.number("rate", 1, 100'000).value_or(100);
    plan.stages = stages_in(body);
    plan.stage_wait_s = body.number("stage_wait_s", 0, shadow::kCommandExpiryMaxS).value_or(300);
    plan.failures_percent_max =
        static_cast<std::uint8_t>(body.number("failures_percent_max", 0, 100).value_or(10));
    plan.answers_min = body.number("answers_min", 1, 1'000'000).value_or(10);
    return plan;
}

// What choose_devices() needs of a job.
Json choice_of(const shadow::Plan& plan) {
    return {{"product", plan.product},
            {"tags", parse_json(plan.tags)},
            {"search", plan.search.empty() ? Json::object() : parse_json(plan.search)}};
}

// Effect: refuses the request if it has a problem, or its plan cannot run. True: it did.
bool refuse_plan(FleetRequest& request, const shadow::Plan& plan) {
    if (request.refuse_problem() || request.refuse_product(plan.product, shadow::Area::kCommands)) {
        return true;
    }
    std::optional<Error> error =
        request.api.finder->check(device_query_of(choice_of(plan)), request.who);
    if (!error && (!plan.search.empty() || plan.traits != shadow::Traits{}) &&
        request.api.catalogue()->level < kLevelOfOpenJobs) {
        error = {409, "conflict", needs_level("a job with a search, placeholders or stay_open")};
    }
    if (error) {
        request.refuse(*error);
    }
    return error.has_value();
}

// Pages through the product's devices, enrolls those that fit, and starts or closes the job. To
// enroll a device twice does no harm, so a repeated request takes over from one that was cut off.
// For a job without a `command_id`, it only counts the devices.
class DeviceChoice : public std::enable_shared_from_this<DeviceChoice> {
public:
    DeviceChoice(FleetRequestPtr request, Json job, std::uint16_t status,
                 JobAction last_action = JobAction::kStart)
        : request_(std::move(request)),
          job_(std::move(job)),
          id_(job_.value("command_id", "")),
          status_(status),
          last_action_(last_action),
          may_start_(job_.value("stay_open", false) ||
                     (job_.contains("devices") && job_.at("devices").at("all") != 0)) {}

    void choose_after(const std::string& after) {
        choose_devices(*request_->api.finder, job_, request_->who, after,
                       [self = shared_from_this()](auto chosen) {
                           if (!chosen) {
                               self->fail(std::move(chosen.error()));
                           } else if (self->closes() && !chosen->items.empty()) {
                               self->enroll_lacking(std::move(*chosen));
                           } else {
                               self->enroll(*chosen);
                           }
                       });
    }

private:
    [[nodiscard]] bool closes() const { return last_action_ == JobAction::kClose; }

    void go_on(const std::string& next) {
        if (!next.empty()) {
            choose_after(next);
        } else if (id_.empty()) {
            request_->respond(ok(Json{{"devices", counted_}}));
        } else if (may_start_) {
            finish();
        } else {
            give_up();
        }
    }

    void fail(io::HttpResponse refusal) {
        if (refusal.status == 503) {
            request_->refuse({503, "unavailable",
                              concat(closes() ? "the job is still open" : "the job has not begun",
                                     ", because a set or a node did not answer the search for its "
                                     "devices: send this request again")});
        } else {
            request_->respond(std::move(refusal));
        }
    }

    // A job that is past this action stays as it is, and is shown.
    void finish() {
        request_->perform(id_, shadow::SteerJob{last_action_},
                          [self = shared_from_this()](shadow::Answer job) {
                              self->request_->answer({self->status_, std::move(job.json)});
                          });
    }

    // It is most likely a mistake, which must neither pass for success nor use up the name.
    void give_up() {
        const auto refuse = [request = request_](const shadow::Answer&) {
            request->refuse({404, "no_devices",
                             "no enabled device of the product has these tags and meets this "
                             "search, so there is no job; "
                             "`causeway device tag` gives a device tags, and a job that stays open "
                             "waits for devices"});
        };
        request_->perform(id_, shadow::SteerJob{JobAction::kCancel},
                          [request = request_, id = id_, refuse](const shadow::Answer&) {
                              request->perform(id, shadow::SteerJob{JobAction::kDelete}, refuse);
                          });
    }

    void enroll_lacking(DeviceFinder::Page<std::string> chosen) {
        request_->read(
            {.kind = shadow::Query::Kind::kNotEnrolled, .devices = std::move(chosen.items)},
            [self = shared_from_this(), next = chosen.next](const shadow::Answer& lacking) {
                self->enroll({parse_json(lacking.json).get<std::vector<std::string>>(), next});
            });
    }

    void enroll(const DeviceFinder::Page<std::string>& chosen) {
        counted_ += chosen.items.size();
        if (chosen.items.empty() || id_.empty()) {
            go_on(chosen.next);
            return;
        }
        may_start_ = true;
        // A conflict means that another request has ended the choosing, such as an earlier try.
        request_->takes_conflict = true;
        request_->perform(
            id_, shadow::Enroll{{chosen.items.begin(), chosen.items.end()}},
            [self = shared_from_this(), next = chosen.next](const shadow::Answer& answer) {
                answer.status == 409 ? self->finish() : self->go_on(next);
            });
    }

    FleetRequestPtr request_;
    Json job_;
    std::string id_;
    std::uint16_t status_;
    JobAction last_action_;
    bool may_start_;
    std::size_t counted_ = 0;
};

// Effect: answers with the job once the sets of its devices have all confirmed its stop.
void await_stop(const FleetRequestPtr& request, shadow::Answer job, MonoMs until) {
    constexpr MonoMs kLookAgainMs = 25;
    SetClient& sets = request->api.sets;
    if (Json::parse(job.json)["state"] != "stopping") {
        request->answer(std::move(job));
    } else if (sets.now() >= until || request->api.stopping) {
        request->refuse({503, "stopping",
                         "the job is stopping, but not every set has confirmed that, so devices "
                         "there may still get its command; `causeway cluster status` shows which "
                         "set has no leader"});
    } else if (!request->responder.gone()) {
        sets.after(kLookAgainMs, [request, job = std::move(job), until]() mutable {
            // The stop is logged, so a set that has no leader just now is no reason to fail.
            auto take = [request, job = std::move(job),
                         until](Called<shadow::Answer> seen) mutable {
                const bool is_news = seen && seen->status != shadow::Answer::kMoved;
                await_stop(request, std::move(is_news ? *seen : job), until);
            };
            request->api.sets.read_view<shadow::Answer>(
                slot_of(request->subject),
                shadow::record_key_of({shadow::Query::Kind::kJob, request->subject}),
                std::move(take));
        });
    }
}

// A job that is stopping has a reason unless it was cancelled.
bool is_cancelled(const Json& job) {
    const std::string state = job.value("state", "");
    return state == "cancelled" || (state == "stopping" && !job.contains("reason"));
}

// The set's own refusal does not say what the other job is doing.
void refuse_taken_name(const FleetRequestPtr& request, shadow::Answer conflict) {
    auto refuse = [request, given = std::move(conflict)](Called<shadow::Answer> other) mutable {
        if (!other || other->status != 200) {
            request->answer(std::move(given));
            return;
        }
        request->refuse(
            {409, "conflict",
             concat("there is another job of this name, which is ",
                    text_under(parse_json(other->json), "state"), ": choose a new name")});
    };
    request->api.sets.read_view<shadow::Answer>(
        slot_of(request->subject),
        shadow::record_key_of({shadow::Query::Kind::kJob, request->subject}), std::move(refuse));
}

// OpenJobs may not have searched since a device came to match, so closing searches once more.
void close_job(const FleetRequestPtr& request) {
    request->read({shadow::Query::Kind::kJob}, [request](const shadow::Answer& seen) {
        const Json job = parse_json(seen.json);
        if (job.value("stay_open", false)) {
            std::make_shared<DeviceChoice>(request, job, seen.status, JobAction::kClose)
                ->choose_after({});
        } else {
            request->perform({}, shadow::SteerJob{JobAction::kClose});
        }
    });
}

void define_job(const FleetRequestPtr& request, shadow::Plan plan) {
    if (plan.file.id == 0 && shadow::count_placeholders(plan.order.payload).urls != 0) {
        request->refuse(Error::invalid(
            "the document has a placeholder for the URL of a file, and the job has no file: give "
            "it one, or write a second $ before the placeholder to keep it as text"));
        return;
    }
    auto go_on = [request, file_id = plan.file.id](shadow::Answer made) {
        request->takes_conflict = false;
        if (made.status == 409) {
            refuse_taken_name(request, std::move(made));
        } else if (const Json job = Json::parse(made.json); job["state"] == "choosing") {
            pin_file_for_job(request, file_id, job.value("command_id", ""), [request, job, made] {
                std::make_shared<DeviceChoice>(request, job, made.status)->choose_after({});
            });
        } else if (is_cancelled(job)) {
            request->refuse({409, "conflict",
                             "the job of this name was cancelled, and does not "
                             "start again: choose another name, or delete it"});
        } else {
            request->answer(std::move(made));
        }
    };
    request->takes_conflict = true;
    request->perform(new_command_id(), shadow::DefineJob{std::move(plan)}, std::move(go_on));
}

}  // namespace

void list_jobs(const FleetRequestPtr& request) {
    request->query();
    if (request->refuse_problem()) {
        return;
    }
    request->api.sets.read_all<shadow::Answer>(
        shadow::record_key_of({shadow::Query::Kind::kJobs}),
        [request](const Gathered<shadow::Answer>& all) {
            Json::array_t jobs;
            for (const shadow::Answer& list : all.parts) {
                std::ranges::copy(parse_json(list.json), std::back_inserter(jobs));
            }
            std::ranges::sort(jobs, {}, [](const Json& job) { return job.value("name", ""); });
            request->respond(ok({{"jobs", jobs}, {"missing_sets", missing_sets(all.missing)}}));
        });
}

void start_job(const FleetRequestPtr& request) {
    request->query();
    shadow::Plan plan = plan_in(*request);
    if (!refuse_plan(*request, plan)) {
        add_file_to_plan(request, std::move(plan), std::bind_front(define_job, request));
    }
}

void preview_job(const FleetRequestPtr& request) {
    request->query();
    const shadow::Plan plan = plan_in(*request);
    if (!refuse_plan(*request, plan) && !refuse_document_for_upload(*request, plan.order)) {
        std::make_shared<DeviceChoice>(request, choice_of(plan), std::uint16_t{200})
            ->choose_after({});
    }
}

void steer_job(const FleetRequestPtr& request) {
    const std::string_view verb = request->route.segments.back();
    request->query();
    request->body();
    if (verb == "close" && request->api.catalogue()->level < kLevelOfOpenJobs) {
        request->refuse({409, "conflict", needs_level("a job that stays open")});
        return;
    }
    if (verb == "close") {
        close_job(request);
        return;
    }
    request->perform({},
                     shadow::SteerJob{verb == "pause"    ? JobAction::kPause
                                      : verb == "resume" ? JobAction::kResume
                                      : verb == "cancel" ? JobAction::kCancel
                                                         : JobAction::kDelete},
                     [request](shadow::Answer job) {
                         constexpr MonoMs kStopWaitMs = 25'000;
                         await_stop(request, std::move(job), request->api.sets.now() + kStopWaitMs);
                     });
}

}  // namespace causeway::api::fleet_operations

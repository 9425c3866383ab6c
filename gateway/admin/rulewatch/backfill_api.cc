#include "gateway/admin/rulewatch/backfill_api.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "gateway/admin/rulewatch/backfill_forms.h"
#include "gateway/admin/rulewatch/descriptions.h"
#include "gateway/streams/client/lag.h"
#include "gateway/streams/jobs/jobs.h"

namespace causeway::rulewatch {
namespace {

namespace cursor = streaming::cursor;

// One request. Its callbacks keep it alive.
class JobRequest : public std::enable_shared_from_this<JobRequest> {
public:
    JobRequest(partitions::Client& streams, const router::RulesRouter& router, api::Call& call)
        : streams_(streams), active_(router.active()), call_(std::move(call)) {}

    void list() { read({}, {}, &JobRequest::answer_list); }
    void show() { find(&JobRequest::answer_job); }
    void cancel() { find(&JobRequest::send_cancel); }
    void resume() { find(&JobRequest::send_resume); }
    void start();
    void publishing();

private:
    using Fault = streaming::Fault;
    using Step = void (JobRequest::*)();

    // Effect: fills `jobs_` and `missing_` from one set, or with 0 from all.
    void read(GroupId only, const cursor::Query& query, Step then);
    // Effect: reads the set that the id in the path names.
    void find(Step then);
    // The backfill of `id_` among `jobs_`. Null: the request is answered.
    const cursor::Job* found();
    void find_stream(const std::string& name, Step then);
    void locate();
    void take_range(std::uint32_t partition, const streaming::Answer& bounds);
    void send_start();
    void refuse_second();
    void send_cancel();
    void send_resume();
    void send(const cursor::Command& command);
    void survey();
    void answer_job();
    void answer_list();
    void answer_publishing();
    void respond(io::HttpResponse response) { call_.responder.respond(std::move(response)); }

    partitions::Client& streams_;
    router::RulesRouter::Set active_;
    api::Call call_;
    BackfillWish wish_;
    partitions::StreamPtr stream_;
    GroupId set_;
    std::string id_;
    std::size_t left_ = 0;  // answers
    Fault fault_{};
    std::vector<std::pair<GroupId, cursor::Job>> jobs_;
    std::set<std::uint64_t> missing_;
    std::map<std::uint32_t, streaming::PartitionStatus> partitions_;
};

void JobRequest::read(GroupId only, const cursor::Query& query, Step then) {
    SetClient& sets = streams_.sets;
    const auto ask = [&sets, only, key = cursor::record_key_of(query)](
                         GroupId set, SetClient::Tell<cursor::View> tell) {
        !only || set == only ? sets.read_view(set, key, std::move(tell)) : tell(cursor::View{});
    };
    sets.ask_all<cursor::View>(ask, [self = shared_from_this(), then](Gathered<cursor::View> all) {
        self->jobs_.clear();
        for (std::size_t i = 0; i < all.parts.size(); ++i) {
            for (cursor::Job& job : all.parts[i].jobs) {
                self->jobs_.emplace_back(all.answered[i], std::move(job));
            }
        }
        self->missing_.merge(api::missing_sets(all.missing));
        std::invoke(then, *self);
    });
}

void JobRequest::find(Step then) {
    id_ = call_.names[0];
    for (const GroupId set : streams_.sets.all()) {
        if (id_.starts_with(std::to_string(set.value()) + "-")) {
            set_ = set;
            return read(set, {}, then);
        }
    }
    (this->*then)();
}

const cursor::Job* JobRequest::found() {
    for (const auto& [set, job] : jobs_) {
        if (job.id.kind == cursor::Kind::kBackfill && backfill_id(set, job.id.number) == id_) {
            return &job;
        }
    }
    respond(
        missing_.empty() && fault_ == Fault::kNone
            ? api::error(404, "no backfill has that id; `causeway rules backfill list` names them")
            : backfill_refusal(fault_));
    return nullptr;
}

void JobRequest::find_stream(const std::string& name, Step then) {
    streams_.catalog.find_fresh(
        name, [this, self = shared_from_this(), then](Fault fault, const auto& stream) {
            stream_ = stream;
            return stream ? (this->*then)() : respond(backfill_refusal(fault));
        });
}

void JobRequest::start() {
    auto wish = backfill_wish(api::JsonBody(call_).fields());
    if (!wish) {
        return respond(std::move(wish.error()));
    }
    wish_ = std::move(*wish);
    if (!access::may_read_stream(call_.who, wish_.job.stream)) {
        return respond(api::error(403, "this token may not read the records of that stream"));
    }
    auto version = backfill_version(wish_.job, active_.get());
    if (!version) {
        return respond(std::move(version.error()));
    }
    wish_.job.version = *version;
    find_stream(wish_.job.stream, &JobRequest::locate);
}

void JobRequest::locate() {
    const std::size_t count = stream_->slots.size();
    const std::uint32_t first = wish_.partition.value_or(0);
    if (first >= count) {
        return respond(
            api::error(400, "the stream's last partition is " + std::to_string(count - 1)));
    }
    left_ = wish_.partition ? 1 : count;
    for (std::uint32_t index = first; index < first + left_; ++index) {
        streams_.calls.call(stream_->slots[index],
                            streaming::Locate{{stream_->id, index}, wish_.job.backfill.since},
                            [self = shared_from_this(), index](const streaming::Answer& bounds) {
                                self->take_range(index, bounds);
                            });
    }
}

void JobRequest::take_range(std::uint32_t partition, const streaming::Answer& bounds) {
    fault_ = std::max(fault_, bounds.fault);
    wish_.job.cursors.push_back({partition, std::max({wish_.from, bounds.start, bounds.number}), 0,
                                 std::min(wish_.to, bounds.end)});
    if (--left_ != 0) {
        return;
    }
    if (fault_ != Fault::kNone) {
        return respond(backfill_refusal(Fault::kUnavailable));
    }
    wish_.job.id.stream = stream_->id;
    read({}, {stream_->id, false}, &JobRequest::send_start);
}

// The home refuses a second one too, but a backfill stays behind when a split moves the home.
void JobRequest::send_start() {
    for (const auto& [set, job] : jobs_) {
        if (job.state == cursor::State::kRunning && job.backfill.rule == wish_.job.backfill.rule) {
            id_ = backfill_id(set, job.id.number);
            return refuse_second();
        }
    }
    set_ = streams_.sets.home(stream_->name);
    send(cursor::Start{wish_.job});
}

void JobRequest::refuse_second() {
    respond(api::error(409, "backfill " + id_ + " already runs this rule on this stream"));
}

void JobRequest::send_cancel() {
    if (const cursor::Job* job = found()) {
        send(cursor::Steer{job->id, cursor::State::kCancelled});
    }
}

void JobRequest::send_resume() {
    const cursor::Job* job = found();
    if (job == nullptr) {
        return;
    }
    if (!access::may_read_stream(call_.who, job->stream)) {
        return respond(api::error(403, "this token may not read the records of that stream"));
    }
    auto version = backfill_version(*job, active_.get());
    return version ? send(cursor::Steer{job->id, cursor::State::kRunning, *version})
                   : respond(std::move(version.error()));
}

void JobRequest::send(const cursor::Command& command) {
    upkeep::call(
        streams_.calls, set_, command, [this, self = shared_from_this()](cursor::Answer answer) {
            id_ = backfill_id(set_, answer.number);
            if (answer.fault == Fault::kExists) {
                refuse_second();
            } else if (answer.fault != Fault::kNone) {
                respond(backfill_refusal(answer.fault));
            } else {
                fault_ = Fault::kUnknown;  // If the read fails, nobody must be told to try again.
                read(set_, {}, &JobRequest::answer_job);
            }
        });
}

void JobRequest::answer_job() {
    if (const cursor::Job* job = found()) {
        io::HttpResponse response =
            api::ok(backfill_json(set_, *job, active_.get()), call_.names.empty() ? 201 : 200);
        response.notes = {{"id", id_}, {"rule", job->backfill.rule}, {"stream", job->stream}};
        respond(std::move(response));
    }
}

void JobRequest::answer_list() {
    std::stable_sort(jobs_.begin(), jobs_.end(), [](const auto& a, const auto& b) {
        return a.second.started_at > b.second.started_at;
    });
    api::Json all = api::Json::array();
    for (const auto& [set, job] : jobs_) {
        if (job.id.kind == cursor::Kind::kBackfill) {
            all.push_back(backfill_json(set, job, active_.get()));
        }
    }
    respond(api::ok({{"backfills", all}, {"missing_sets", missing_}}));
}

void JobRequest::publishing() {
    if (!access::may_see_stream(call_.who, call_.names[0])) {
        return respond(api::error(403, "this token has no right to that stream"));
    }
    find_stream(call_.names[0], &JobRequest::survey);
}

void JobRequest::survey() {
    streams_.catalog.survey(stream_->id, [this, self = shared_from_this()](const auto& all) {
        for (const streaming::PartitionStatus& partition : all.partitions) {
            partitions_[partition.id.index] = partition;
        }
        missing_.merge(api::missing_sets(all.missing));
        read({}, {stream_->id, true}, &JobRequest::answer_publishing);
    });
}

void JobRequest::answer_publishing() {
    cursor::Counts sum;
    std::uint64_t behind = 0;
    bool waiting = false;
    for (const auto& [set, job] : jobs_) {
        if (job.id.kind != cursor::Kind::kPublishing) {
            continue;
        }
        sum.taken += job.counts.taken;
        sum.unfit += job.counts.unfit;
        sum.missed += job.counts.missed;
        waiting = waiting || job.waits;
        for (const cursor::Cursor& at : job.cursors) {
            behind += streaming::lag_of(partitions_[at.partition], at.next);
        }
    }
    respond(api::ok({{"published", sum.taken},
                     {"unfit", sum.unfit},
                     {"missed", sum.missed},
                     {"behind", behind},
                     {"waiting", waiting},
                     {"missing_sets", missing_}}));
}

}  // namespace

void add_backfill_routes(api::Routes& routes, partitions::Client& streams,
                         const router::RulesRouter& router) {
    const auto by = [&streams, &router](void (JobRequest::*begin)()) -> api::Handler {
        return [&streams, &router, begin](api::Call& call) {
            std::invoke(begin, std::make_shared<JobRequest>(streams, router, call));
        };
    };
    constexpr api::Right kEdit = api::changes(api::Area::kRules);
    routes.define("Backfill",
                  "{id! rule! stream! state!:running|waiting|paused|done|cancelled|stream_deleted "
                  "reason rate!:int offsets!:int passed!:int fired!:int ignored!:int failed!:int "
                  "unfit!:int missed!:int started_at_ms!:int ended_at_ms:int}");
    // clang-format off
    routes.describe(kBackfillDescriptions);
    routes.add("reference/rule-api.md", {
        {"GET /v1/rules/backfills?limit", api::kReader, by(&JobRequest::list), "List backfills",
         "{backfills!:[Backfill] missing_sets!:[int]}"},
        {"POST /v1/rules/backfills", kEdit, by(&JobRequest::start), "Start a backfill", "Backfill",
         "{rule! stream! since_ms:int until_ms:int partition:0..1023 from:int to:int "
         "rate:1..1000000}"},
        {"GET /v1/rules/backfills/{id}", api::kReader, by(&JobRequest::show), "Show a backfill",
         "Backfill"},
        {"DELETE /v1/rules/backfills/{id}", kEdit, by(&JobRequest::cancel), "Cancel a backfill",
         "Backfill"},
        {"POST /v1/rules/backfills/{id}/resume", kEdit, by(&JobRequest::resume),
         "Resume a backfill with its changed rule", "Backfill"},
        {"GET /v1/streams/{stream}/publishing", {access::Need::kKnown}, by(&JobRequest::publishing),
         "Show how far a stream has published",
         "{published!:int unfit!:int missed!:int behind!:int waiting!:bool missing_sets!:[int]}"},
    });
    // clang-format on
}

}  // namespace causeway::rulewatch

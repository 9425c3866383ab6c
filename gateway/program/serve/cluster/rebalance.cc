#include "gateway/program/serve/cluster/rebalance.h"

#include <algorithm>
#include <utility>

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <spdlog/spdlog.h>

#include "gateway/http/json_body.h"
#include "gateway/program/serve/cluster/descriptions.h"

namespace causeway::root {
namespace {

constexpr std::string_view kRebalanceWord = "rebalance";
constexpr MonoMs kJudgeEveryMs = 1'000;
// So long after a notice, some of the clients that are sent away must have arrived.
constexpr MonoMs kArrivalMs = 5'000;

// Nobody is sent away for a difference of 5 %.
bool has_surplus(std::uint64_t clients, std::uint64_t mean) { return clients > mean + mean / 20; }

// Empty if any word is no number.
std::vector<std::uint64_t> numbers_in(std::string_view text) {
    std::vector<std::uint64_t> numbers;
    for (const auto word : absl::StrSplit(std::string(text), ' ')) {
        if (!absl::SimpleAtoi(word, &numbers.emplace_back())) {
            return {};
        }
    }
    return numbers;
}

}  // namespace

Rebalance::Rebalance(const Parts& parts, api::Routes& routes)
    : parts_(parts), timer_(parts.loop, [this] { tick(); }) {
    parts.questions.add(std::string(kRebalanceWord), std::bind_front(&Rebalance::answer, this));
    constexpr api::Right kSteer = api::changes(api::Area::kCluster);
    constexpr std::string_view kShape = "{gateways!:[{node! clients!:int rebalancing!:bool}]}";
    const auto show = [this](api::Call& call) { respond(nullptr, std::move(call.responder)); };
    const api::Handler cancel = api::with_body([this](api::Call& call, api::JsonFields& /*body*/) {
        const Plan none;
        respond(&none, std::move(call.responder));
    });
    // clang-format off
    routes.describe(kRebalanceDescriptions);
    routes.add("reference/cluster-api.md", {
        {"GET /v1/cluster/rebalance?limit", api::kReader, show, "Show the clients of each gateway", kShape},
        {"POST /v1/cluster/rebalance", kSteer, api::by(this, &Rebalance::start),
         "Even out the clients of the gateways", kShape, "{clients_per_s:1..1000000}"},
        {"POST /v1/cluster/rebalance/cancel", kSteer, cancel, "Cancel a rebalance", kShape, "{}"},
    });
    // clang-format on
}

std::string Rebalance::hindrance() const {
    return full_since_ == 0 ? "" : "the gateways are being rebalanced, and this one has its share";
}

// --- the node that is asked ----------------------------------------------------------------------

void Rebalance::ask(const Plan* plan, TakeShares take) {
    const std::string details = plan == nullptr ? "" : absl::StrCat(plan->mean, " ", plan->per_s);
    parts_.questions.ask_all(
        kRebalanceWord, details,
        [then = std::move(take)](const std::vector<api::NodeSays>& all) mutable {
            std::vector<Share> shares;
            for (const api::NodeSays& one : all) {
                if (const auto said = numbers_in(one.text.value_or("")); said.size() >= 2) {
                    shares.push_back({one.node, said[0], said[1] != 0});
                }
            }
            std::ranges::sort(shares, {}, &Share::node);
            then(shares);
        });
}

void Rebalance::respond(const Plan* plan, io::HttpResponder responder) {
    ask(plan, [to = std::move(responder)](const std::vector<Share>& shares) mutable {
        api::Json gateways = api::Json::array();
        for (const Share& one : shares) {
            gateways.push_back(
                {{"node", one.node}, {"clients", one.clients}, {"rebalancing", one.rebalancing}});
        }
        to.respond(api::ok({{"gateways", gateways}}));
    });
}

void Rebalance::start(api::Call& call) {
    api::JsonBody body(call);
    const auto per_s = body.fields().wide("clients_per_s", 1, 1'000'000);
    if (api::refuse_problem(body.fields(), call.responder)) {
        return;
    }
    ask(nullptr, [this, rate = per_s.value_or(parts_.config.leave.clients_per_s),
                  to = std::move(call.responder)](const std::vector<Share>& shares) mutable {
        std::uint64_t all = 0;
        std::uint64_t most = 0;
        for (const Share& one : shares) {
            all += one.clients;
            most = std::max(most, one.clients);
        }
        Plan plan{(all + shares.size() - 1) / std::max<std::size_t>(shares.size(), 1)};
        if (shares.empty() || !has_surplus(most, plan.mean)) {
            respond(nullptr, std::move(to));
            return;
        }
        const auto givers = std::ranges::count_if(
            shares, [&plan](const Share& one) { return one.clients > plan.mean; });
        plan.per_s = std::max<std::uint64_t>(rate / static_cast<std::uint64_t>(givers), 1);
        respond(&plan, std::move(to));
    });
}

// --- each gateway --------------------------------------------------------------------------------

void Rebalance::answer(std::string_view details, api::Questions::Reply reply) {
    if (!parts_.config.node.gateway || parts_.leaving.has_begun()) {
        reply("");
        return;
    }
    parts_.gateway.status(parts_.loop, [this, told = numbers_in(details), to = std::move(reply)](
                                           const net::ShardStatus& status) mutable {
        if (told.size() >= 2) {
            told[1] == 0 ? end() : follow({told[0], told[1]}, status.online);
        }
        check_([share = absl::StrCat(status.online, " ", timer_.active() ? 1 : 0),
                then = std::move(to)](const std::vector<std::string>& hindrances) mutable {
            then(hindrances.empty() ? share : "");
        });
    });
}

void Rebalance::follow(const Plan& plan, std::uint64_t clients) {
    const MonoMs now = parts_.loop.now_ms();
    plan_ = plan;
    lacking_ = UINT64_MAX;
    ends_at_ = now + parts_.config.leave.notice_ms + kArrivalMs;
    judge_at_ = now + kJudgeEveryMs;
    may_shed_ = clients - std::min(clients, plan.mean) + plan.mean / 2;
    timer_.start(0, kShedTickMs);
    spdlog::info("rebalancing: this gateway has {} clients, and the mean is {}", clients,
                 plan.mean);
}

void Rebalance::tick() {
    const MonoMs now = parts_.loop.now_ms();
    if (now >= ends_at_ || parts_.leaving.has_begun()) {
        end();
        return;
    }
    if (!std::exchange(counting_, true)) {
        parts_.gateway.status(parts_.loop,
                              [this](const net::ShardStatus& status) { shed(status.online); });
    }
    if (now >= judge_at_) {
        judge_at_ = now + kJudgeEveryMs;
        ask(nullptr, std::bind_front(&Rebalance::judge, this));
    }
}

void Rebalance::shed(std::uint64_t clients) {
    counting_ = false;
    const MonoMs now = parts_.loop.now_ms();
    // One that has come down to the mean stays unready though a few of its clients go.
    const std::uint64_t full_from = plan_.mean - (full_since_ == 0 ? 0 : plan_.mean / 20);
    if (!timer_.active() || clients < full_from) {
        full_since_ = 0;
        return;
    }
    full_since_ = full_since_ == 0 ? now : full_since_;
    const std::uint64_t surplus = clients - std::min(clients, plan_.mean);
    const std::uint64_t count = std::min({pace_.due(plan_.per_s, now), surplus, may_shed_});
    if (count != 0 && now >= full_since_ + parts_.config.leave.notice_ms) {
        may_shed_ -= count;
        parts_.gateway.shed(count, net::Shed::kToRebalance);
    }
}

void Rebalance::judge(const std::vector<Share>& shares) {
    const auto gives = [this](const Share& one) {
        return one.rebalancing && one.clients > plan_.mean;
    };
    const auto takes = [this](const Share& one) {
        return one.clients < plan_.mean - plan_.mean / 20;
    };
    std::uint64_t lacking = 0;
    for (const Share& one : shares) {
        lacking += plan_.mean - std::min(plan_.mean, one.clients);
    }
    if (lacking < lacking_) {
        lacking_ = lacking;
        ends_at_ = parts_.loop.now_ms() + parts_.config.leave.notice_ms + kArrivalMs;
    }
    if (std::ranges::none_of(shares, gives) || std::ranges::none_of(shares, takes)) {
        end();
    }
}

void Rebalance::end() {
    if (timer_.active()) {
        spdlog::info("rebalancing has ended");
    }
    timer_.stop();
    full_since_ = 0;
}

}  // namespace causeway::root

#include "gateway/program/serve/cluster/leaving.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include <absl/strings/str_cat.h>
#include <spdlog/spdlog.h>

#include "cluster/members/vitals.h"
#include "gateway/program/serve/process/service_manager.h"

namespace causeway::root {
namespace {

constexpr MonoMs kHandOverMs = 5'000;
constexpr MonoMs kLeaveTellMs = 2'000;

// A gateway needs another gateway for its clients, and a core node any other node.
bool is_lone(const node::ClusterView& view) {
    const auto is_gateway = [&view](NodeId id) {
        const auto node = view.model.nodes.find(id);
        return node != view.model.nodes.end() && node->second.roles.gateway;
    };
    return std::ranges::none_of(view.reports, [&](const auto& other) {
        return other.first != view.self && (is_gateway(other.first) || !is_gateway(view.self));
    });
}

}  // namespace

void Leaving::watch_signals(node::Node& node, net::Gateway& gateway) {
    node_ = &node;
    gateway_ = &gateway;
    signals_.emplace(loop_, std::initializer_list<int>{SIGTERM, SIGINT},
                     [this](int) { on_signal(); });
}

void Leaving::on_signal() {
    if (std::exchange(signalled_, true) || config_.within_ms == 0) {
        stop();
        return;
    }
    deadline_ = loop_.now_ms() + config_.within_ms;
    node_->stored_view(loop_,
                       [this](const node::ClusterView& view) { is_lone(view) ? stop() : begin(); });
}

void Leaving::begin() {
    begun_ = true;
    noticed_at_ = loop_.now_ms() + std::min(config_.notice_ms, config_.within_ms / 3);
    led_until_ = noticed_at_ + std::min(kHandOverMs, config_.within_ms / 6);
    notify_service_manager("STOPPING=1");
    tell("this node is leaving: it is not ready, and hands over what it leads");
    timer_.start(kShedTickMs, kShedTickMs);
}

void Leaving::tick() {
    const MonoMs now = loop_.now_ms();
    if (now >= deadline_) {
        stop();
    } else if (sheds_ && !std::exchange(asking_, true)) {
        gateway_->status(loop_, [this](const net::ShardStatus& status) { shed(status.online); });
    } else if (!sheds_ && now >= noticed_at_ && !std::exchange(asking_, true)) {
        look_at_leaders();
    }
}

void Leaving::look_at_leaders() {
    node_->vitals(loop_, [this](const node::Vitals& vitals) {
        asking_ = false;
        sheds_ = loop_.now_ms() >= led_until_ ||
                 std::ranges::none_of(vitals.replicas, &node::GroupReport::leads);
        if (sheds_) {
            tell_at_ = 0;
            gateway_->close_listeners();
        }
    });
}

void Leaving::shed(std::uint64_t clients) {
    asking_ = false;
    const MonoMs now = loop_.now_ms();
    if (clients == 0 || now >= deadline_) {
        stop();
        return;
    }
    const std::uint64_t per_s = rate_to_meet(config_.clients_per_s, clients, deadline_ - now);
    if (const std::uint64_t count = pace_.due(per_s, now); count != 0) {
        gateway_->shed(count, net::Shed::kToStop);
    }
    if (now >= tell_at_) {
        tell(absl::StrCat("this node is leaving: it sends ", clients,
                          clients == 1 ? " client" : " clients", " away, ", per_s, " a second"));
    }
}

void Leaving::tell(std::string progress) {
    progress_ = std::move(progress);
    tell_at_ = loop_.now_ms() + kLeaveTellMs;
    spdlog::info("{}", progress_);
    notify_service_manager("STATUS=" + progress_);
}

void Leaving::stop() {
    timer_.stop();
    spdlog::info("stopping");
    loop_.stop();
}

}  // namespace causeway::root

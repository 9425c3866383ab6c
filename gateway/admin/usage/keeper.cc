#include "gateway/admin/usage/keeper.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "cluster/members/vitals.h"
#include "gateway/admin/usage/usage_api.h"

namespace causeway::usage {
namespace {

constexpr MonoMs kTickMs = 1'000;
// With very many owners, the figures for alarms become rarer instead of dearer.
constexpr std::size_t kOwnersPerMs = 10;
constexpr std::size_t kDeletingMax = 64;

bool has_allowances(const UsageView& view) {
    return std::ranges::any_of(view.owners,
                               [](const OwnerUsage& one) { return !one.allowances.empty(); });
}

}  // namespace

Keeper::Keeper(io::Loop& loop, node::Node& node, const registry::Directory& directory,
               SetClient* sets)
    : loop_(loop),
      node_(node),
      directory_(directory),
      own_link_(sets == nullptr ? std::make_unique<api::SetLink>(loop, node) : nullptr),
      sets_(sets == nullptr ? &own_link_->sets() : sets),
      timer_(loop, [this] { tick(); }) {
    node.watch_documents(loop, [this](const node::Node::SharedDocuments&) { on_documents(); });
}

Keeper::~Keeper() = default;

void Keeper::on_documents() {
    const auto catalogue = directory_.shared_catalogue();
    bool differs = catalogue->quotas.size() != quotas_.size();
    for (const auto& [owner, quota] : catalogue->quotas) {
        const auto known = quotas_.find(owner);
        if (known == quotas_.end() || *known->second != *quota) {
            changed_.insert(owner);
            differs = true;
        }
    }
    if (differs) {
        quotas_ = catalogue->quotas;
        std::erase_if(changed_, [this](const auto& owner) { return !quotas_.contains(owner); });
        timer_.start(0, kTickMs);
    }
}

void Keeper::keep_ticking(bool wanted) {
    if (!wanted) {
        timer_.stop();
    } else if (!timer_.active()) {
        timer_.start(kTickMs, kTickMs);
    }
}

void Keeper::tick() {
    if (std::exchange(asking_, true)) {
        return;
    }
    node_.vitals(loop_, [this](const node::Vitals& vitals) {
        asking_ = false;
        const NodeId leader = vitals.groups.at(control::kControlGroup).leader;
        if (leader == vitals.self) {
            read();
        } else {
            // A next leader finds what is left of deleted quotas when its alarms look.
            keep_ticking(!quotas_.empty());
            changed_.clear();
        }
    });
}

const alarms::UsageState& Keeper::look(bool in_charge) {
    if (!in_charge) {
        state_ = {};
        metrics_.clear();
        looked_ = false;
    } else if (loop_.now_ms() >= next_look_at_) {
        looked_ = true;
        read();
    }
    return state_;
}

void Keeper::read() {
    if (sets_->submitter.elsewhere() != nullptr) {
        state_ = {};
        metrics_.clear();
        keep_ticking(!quotas_.empty());
    } else if (!std::exchange(reading_, true)) {
        sets_->read_all<UsageView>(std::string(kUsageQuery),
                                   [this](const Views& views) { take(views); });
        delete_strays();
    }
}

// An order that is lost is made again after the next read.
void Keeper::take(const Views& views) {
    reading_ = false;
    for (const Order& order : orders_for(quotas_, changed_, views)) {
        std::string command;
        encode(CommandHeader{}, order.command, command);
        sets_->call(order.set, std::move(command), [](const CallResult&) {});
    }
    if (is_whole(views)) {
        changed_.clear();
    }
    keep_ticking(!quotas_.empty() || std::ranges::any_of(views.parts, has_allowances));
    // Divided sets count some rows twice, which must raise no alarm.
    if (looked_ && std::ranges::none_of(views.parts, &UsageView::counts_orphaned_rows)) {
        looked_ = false;
        const Summary summary = summary_of(views, quotas_);
        state_ = state_of(views, summary);
        metrics_ = metrics_of(views, summary);
        next_look_at_ = loop_.now_ms() + summary.owners.size() * views.parts.size() / kOwnersPerMs;
    }
}

void Keeper::delete_strays() {
    if (deleting_ != 0) {
        return;
    }
    for (const auto& [owner, quota] : quotas_) {
        const control::Documents& documents = *directory_.documents();
        if (deleting_ == kDeletingMax || !is_gone(documents, owner)) {
            continue;
        }
        const auto found =
            documents.find({std::string(auth::kQuotaDocuments), auth::quota_document_name(owner)});
        if (found != documents.end()) {
            const control::Document& stray = found->second;
            ++deleting_;
            node_.propose(loop_, control::DeleteDocument{stray.kind, stray.name, stray.revision},
                          [this](const node::Answer&) { --deleting_; });
        }
    }
}

}  // namespace causeway::usage

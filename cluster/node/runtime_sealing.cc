// The runtime's part in sealing: it follows the cluster's agreement on keys, and scrubs its disk.
#include <utility>

#include "cluster/members/sealed_control.h"
#include "cluster/node/runtime.h"

namespace causeway::node {

const keyring::Keyring& Node::keys() const { return *runtime_->keys(); }

void Node::stored_view(io::Loop& loop, absl::AnyInvocable<void(ClusterView)> take) {
    runtime_->view(loop, std::move(take));
}

void Node::scrub(io::Loop& loop, std::vector<std::uint64_t> upto,
                 absl::AnyInvocable<void(std::string)> take) {
    runtime_->ping([this, &loop, upto = std::move(upto), take = std::move(take)]() mutable {
        loop.post([waits = runtime_->scrub(upto), take = std::move(take)]() mutable {
            take(std::move(waits));
        });
    });
}

// A key is agreed on only when every member has it. So this node has joined, or was started, with
// other keys. It could not tell devices from strangers, and must not serve.
void Node::Runtime::follow_agreement(const control::Model& model) {
    if (const auto followed = options_.keys->follow(agreement_in(model)); !followed) {
        const Fatal& end = options_.too_old ? options_.too_old : fatal_;
        end("the cluster " + followed.error().message);
    }
}

std::string Node::Runtime::scrub(const std::vector<std::uint64_t>& upto) {
    if (!scrub_) {
        const auto rewrite_store = [this](const std::function<void(const Result<>&)>& done) {
            run_on_eraser([this, done] {
                loop_.post([done, rewritten = store_->rewrite_files()] { done(rewritten); });
            });
        };
        scrub_ = std::make_unique<Scrub>(
            Scrub::Of{*core_, *control_, *this, *writer_, *backup_source_, rewrite_store});
    }
    return scrub_->advance(upto);
}

}  // namespace causeway::node

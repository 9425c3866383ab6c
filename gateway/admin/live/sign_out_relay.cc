#include "gateway/admin/live/sign_out_relay.h"

#include <utility>

#include "cluster/node/node.h"
#include "gateway/http/system.h"

namespace causeway::live {
namespace {

constexpr const char* kDocumentKind = "console";
constexpr const char* kDocumentName = "signed-out";
constexpr std::uint64_t kStoreAgainMs = 3'000;

}  // namespace

SignOutRelay::SignOutRelay(io::Loop& loop, node::Node& node, api::Questions& questions,
                           access::SignOuts& known)
    : loop_(loop), node_(node), questions_(questions), known_(known), timer_(loop, [this] {
          store();
      }) {
    questions.add("live-sign-out", [this](std::string_view text, api::Questions::Reply reply) {
        known_.merge(text, api::now_s());
        store_after(kStoreAgainMs);  // in case the node that tells it cannot
        reply("{}");
    });
}

void SignOutRelay::read(const control::Documents& documents) {
    const auto found = documents.find({kDocumentKind, kDocumentName});
    if (found != documents.end() && found->second.revision != revision_) {
        revision_ = found->second.revision;
        stored_ = found->second.text;
        known_.merge(stored_, api::now_s());
    }
}

void SignOutRelay::sign_out(const access::SignIn& sign_in, io::Task done) {
    known_.add(sign_in);
    store_after(0);
    questions_.ask_all(
        "live-sign-out", known_.text(),
        [done = std::move(done)](const std::vector<api::NodeSays>&) mutable { done(); });
}

void SignOutRelay::store_after(std::uint64_t delay_ms) {
    if (!timer_.active()) {
        timer_.start(delay_ms);
    }
}

void SignOutRelay::store() {
    access::SignOuts stored;
    stored.merge(stored_, api::now_s());
    if (!stored.merge(known_.text(), api::now_s())) {
        return;
    }
    timer_.start(kStoreAgainMs);
    node_.propose(loop_,
                  control::PutDocument{kDocumentKind, kDocumentName, revision_, known_.text()},
                  [](const node::Answer&) {});
}

}  // namespace causeway::live

#include "gateway/admin/live/peers.h"

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/tokens/sign_in.h"
#include "gateway/admin/live/answers.h"

namespace causeway::live {

Peers::Peers(api::Questions& questions)
    : questions_(questions), run_(to_hex(crypto::random_bytes(6))) {
    questions.add("live-url", [this](std::string_view, api::Questions::Reply reply) {
        reply(compact_json({{"url", url_}, {"run", run_}}));
    });
}

void Peers::find(absl::AnyInvocable<void(const Found&)> take) {
    questions_.ask_all(
        "live-url", "",
        [this, take = std::move(take)](const std::vector<api::NodeSays>& said) mutable {
            Found found;
            for (const api::NodeSays& one : said) {
                const Json answer = api::parse_json(one.text.value_or("{}"));
                const std::string url = one.text ? text_under(answer, "url") : known_[one.node];
                if (one.node != name() && access::is_origin(url)) {
                    found.urls[one.node] = url;
                }
                if (answer.contains("run")) {
                    found.runs.insert(text_under(answer, "run"));
                }
            }
            known_ = found.urls;
            take(found);
        });
}

void Peers::find_together(absl::AnyInvocable<void(const Found&)> take) {
    waiting_.push_back(std::move(take));
    if (waiting_.size() == 1) {
        find([this](const Found& found) {
            for (auto& one : std::exchange(waiting_, {})) {
                one(found);
            }
        });
    }
}

}  // namespace causeway::live

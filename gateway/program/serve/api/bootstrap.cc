#include "gateway/program/serve/api/bootstrap.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/http/json_body.h"
#include "gateway/http/system.h"

namespace causeway::root {
namespace {

constexpr const char* kBootstrapMarkKind = "bootstrap";
constexpr const char* kBootstrapMarkName = "state";
constexpr const char* kBootstrapDone = "done";
constexpr std::uint64_t kBootstrapLookMs = 20;
constexpr std::uint64_t kBootstrapRetryMs = 250;
constexpr std::uint64_t kBootstrapRetryLateMs = 30'000;
constexpr std::size_t kBootstrapQuickTries = 20;
// The answer to an import lists so many failures.
constexpr std::size_t kBootstrapDevicesAtOnce = 100;

io::HttpRequest bootstrap_request(const char* method, const std::string& path,
                                  const std::string& query, std::string body) {
    io::HttpRequest request;
    request.method = method;
    request.path = path;
    request.query = query;
    request.target = query.empty() ? path : path + "?" + query;
    request.body = std::move(body);
    return request;
}

}  // namespace

Bootstrap::Bootstrap(io::Loop& loop, api::Api& api, const api::ApiParts& parts,
                     const BootstrapFile& file)
    : loop_(loop), api_(api), node_(parts.node), directory_(parts.directory), timer_(loop, [this] {
          go_on();
      }) {
    for (const BootstrapFile::Product& product : file.products) {
        steps_.push_back(
            {bootstrap_request("PUT", "/v1/products/" + product.name, "revision=0", product.json),
             product.name});
    }
    for (std::size_t i = 0; i < file.devices.size(); ++i) {
        if (i % kBootstrapDevicesAtOnce == 0) {
            steps_.push_back({bootstrap_request("POST", "/v1/devices/import", "mode=create", "")});
        }
        steps_.back().request.body += file.devices[i] + "\n";
    }
    for (access::Token token : file.tokens) {
        token.created_s = api::now_s();
        steps_.push_back({bootstrap_request("POST", "/v1/tokens", "", ""), "", std::move(token)});
    }
    timer_.start(0);
}

void Bootstrap::go_on() {
    if (const auto& documents = directory_.documents()) {
        const auto found = documents->find({kBootstrapMarkKind, kBootstrapMarkName});
        done_ = found != documents->end() && found->second.text == kBootstrapDone;
    }
    if (done_) {
        steps_.clear();
    } else if (directory_.documents() && api_.available()) {
        mark(steps_.empty());
    } else {
        timer_.start(kBootstrapLookMs);
    }
}

void Bootstrap::mark(bool finished) {
    node_.propose(
        loop_,
        control::PutDocument{kBootstrapMarkKind, kBootstrapMarkName,
                             finished ? control::kAnyDocument : 0,
                             finished ? kBootstrapDone : "begun"},
        [this, alive = std::weak_ptr<bool>(alive_), finished](const node::Answer& answer) {
            if (alive.expired()) {
                return;
            }
            if (answer.ok && !finished) {
                take_step();
                return;
            }
            if (answer.ok) {
                spdlog::info("bootstrap_file is taken, and will not be taken again");
            }
            // It is over when this node has heard of the mark, and so of all that came before.
            timer_.start(answer.ok ? 0 : kBootstrapRetryMs);
        });
}

void Bootstrap::take_step() {
    auto responder = io::HttpResponder::local(
        [this, alive = std::weak_ptr<bool>(alive_)](const io::HttpResponse& response) {
            if (!alive.expired()) {
                on_answer(response);
            }
        });
    api_.guard().change({loop_,
                         steps_.front().request,
                         std::move(responder),
                         "",
                         {"bootstrap_file", access::Role::kAdmin, {}, {}}},
                        [this, token = steps_.front().token](api::Call& call) {
                            if (token) {
                                store_token(*token, std::move(call.responder));
                            } else {
                                api_.handle(std::move(call.request), std::move(call.responder),
                                            call.who);
                            }
                        });
}

void Bootstrap::store_token(const access::Token& token, io::HttpResponder responder) {
    node_.propose(loop_,
                  control::PutDocument{std::string(access::kTokenDocuments), token.id, 0,
                                       access::to_json(token, true)},
                  [shown = access::to_json(token, false),
                   responder = std::move(responder)](const node::Answer& answer) mutable {
                      io::HttpResponse response =
                          answer.ok ? api::ok(api::Json::object(), 201) : api::refusal_of(answer);
                      response.notes.emplace_back("token", shown);
                      responder.respond(std::move(response));
                  });
}

std::string Bootstrap::fault_of(const io::HttpResponse& response) const {
    const Step& step = steps_.front();
    const bool was_there =
        step.token
            ? directory_.tokens().all().contains(step.token->id)
            : !step.product.empty() && directory_.catalogue()->product(step.product) != nullptr;
    if (was_there) {
        return "";
    }
    const api::Json body = api::parse_json(response.body);
    if (response.status >= 300 || !body.is_object()) {
        return response.body;
    }
    for (const api::Json& failure : body.value("failures", api::Json::array())) {
        const std::string why = failure.value("error", "");
        if (!why.starts_with("is there already")) {
            return failure.value("key", "") + ": " + why;
        }
    }
    return "";
}

void Bootstrap::on_answer(const io::HttpResponse& response) {
    const std::string fault = fault_of(response);
    if (fault.empty()) {
        steps_.pop_front();
        tries_ = 0;
        timer_.start(0);
    } else if (++tries_ < kBootstrapQuickTries) {
        timer_.start(kBootstrapRetryMs);
    } else {
        spdlog::error("bootstrap_file: {} is refused, and will be tried again: {}",
                      steps_.front().request.path, fault);
        timer_.start(kBootstrapRetryLateMs);
    }
}

}  // namespace causeway::root

#include "gateway/program/serve/tls/link_tls.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "certs/watch.h"
#include "gateway/program/serve/tls/served_tls.h"

namespace causeway::root {
namespace {

std::vector<std::string*> files_of(certs::PeerTlsConfig& config) {
    std::vector<std::string*> all{&config.certificate, &config.private_key, &config.ca};
    std::erase_if(all, [](const std::string* file) { return file->empty(); });
    return all;
}

void allow_link_checks(const certs::PeerContexts& contexts) {
    allow_trust_checks(contexts.server.get());
    allow_trust_checks(contexts.client.get());
}

}  // namespace

Result<> LinkTls::open(const certs::PeerTlsConfig& config, node::NodeOptions& options,
                       KeptFiles& kept) {
    if (config.certificate.empty()) {
        return {};
    }
    config_ = config;
    name_ = to_ == To::kNodes ? options.name : options.campus.name;
    kept_ = &kept;
    auto opened = certs::PeerTls::open(config_, kept.revocations());
    // A certificate that has not begun is better than none, and worse than one that is valid.
    certs::PeerTlsConfig before = config_;
    auto old = (!opened || opened->is_early()) && kept.take_copies(files_of(before))
                   ? certs::PeerTls::open_copies(before, config_, kept.revocations())
                   : fail("no copies");
    if (old) {
        tls_.emplace(std::move(*old));
        ends_s_ = certs::first_end_s({&before.certificate, 1});
        // Of the files what is good counts all the same: above all who was revoked since.
        static_cast<void>(tls_->refresh(false));
        tell(opened ? tls_->fault() : opened.error().message);
    } else if (opened) {
        tls_.emplace(std::move(*opened));
        keep();
        tell_misfit();
    } else {
        return tl::unexpected(opened.error());
    }
    allow_link_checks(tls_->contexts());
    (to_ == To::kNodes ? options.link_server : options.campus.server) = tls_->contexts().server;
    (to_ == To::kNodes ? options.link_client : options.campus.client) = tls_->contexts().client;
    return {};
}

void LinkTls::keep() {
    ends_s_ = certs::first_end_s({&config_.certificate, 1});
    warn_unless_kept(kept_->keep_named(files_of(config_)));
}

// No reason not to start: a node without others serves all the same.
void LinkTls::tell_misfit() const {
    if (const auto fits = tls_ ? tls_->check_fit(name_) : Result<>(); !fits) {
        spdlog::error("{}: {}", links_, fits.error().message);
    }
}

void LinkTls::tell(std::string fault) {
    if (fault != fault_ && !fault.empty()) {
        spdlog::error("{}: {}; they go on with what they have", links_, fault);
    }
    fault_ = std::move(fault);
}

void LinkTls::refresh(node::Node& node, std::int64_t now_s, bool always) {
    using Change = certs::PeerTls::Change;
    if (!tls_ || tls_->is_reading()) {
        return;
    }
    const auto change = tls_->refresh(always);
    if (!change) {
        tell(change.error().message);
        return;
    }
    if (*change != Change::kNone) {
        allow_link_checks(tls_->contexts());
        if (tls_->fault().empty()) {
            keep();
            tell_misfit();
        }
        const auto set =
            to_ == To::kNodes ? &node::Node::set_link_contexts : &node::Node::set_campus_contexts;
        (node.*set)(tls_->contexts().server, tls_->contexts().client, *change == Change::kTrust);
        spdlog::info("{}: {} read again", links_,
                     *change == Change::kTrust ? "the CA and revocation list were"
                                               : "this node's certificate was");
    }
    if (tls_->fault().empty() && now_s >= ends_s_) {  // It may have been a cross-certificate.
        ends_s_ = certs::first_end_s({&config_.certificate, 1});
    }
    tell(tls_->fault().empty() && now_s >= ends_s_
             ? "certificate " + config_.certificate + " has expired"
             : tls_->fault());
}

std::vector<Standing> LinkTls::standings() const {
    if (!tls_) {
        return {};
    }
    Standing one{to_ == To::kNodes ? "links" : "campus", fault_};
    one.ends_s = ends_s_;
    std::vector<Standing> all{one};
    append_list_standing(one.part, tls_->contexts().server.get(), all);
    return all;
}

void LinkTls::warn(std::int64_t now_s) const {
    for (const std::string& line :
         tls_ ? tls_->warnings(now_s, kWarnDays) : std::vector<std::string>{}) {
        spdlog::warn("{}: {}", links_, line);
    }
}

}  // namespace causeway::root

#include "rules/convert/http_actions.h"

#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

// First those that are read, then those that only the other product's administration needs.
constexpr std::string_view kHttpKeys =
    "url api path method body headers http_header enable connector parameters $resource ssl "
    "cacertfile certfile keyfile verify fallback_actions auth token local_topic "
    "confirmationUrl description tags created_at last_modified_at direction !oauth2 "
    "!enableBatching";
// How and when a request is sent, and not what it holds.
constexpr std::string_view kHttpTuningKeys =
    "max_retries retry_interval request_timeout connect_timeout pool_type pool_size "
    "enable_pipelining max_inactive resource_opts";
// Of those that are not read, none decides whom the client trusts or who it says that it is.
constexpr std::string_view kTlsKeys =
    "enable cacertfile certfile keyfile verify "
    "depth versions ciphers reuse_sessions secure_renegotiate hibernate_after log_level "
    "middlebox_comp_mode user_lookup_fun !partial_chain";

void set_header(HttpSettings& made, const std::string& name, const std::string& value) {
    std::erase_if(made.headers,
                  [&](const auto& other) { return lower_case(other.first) == lower_case(name); });
    made.headers.emplace_back(name, value);
}

// {"name": "value"}, [{"key", "value"}], or Terraform's one {"key", "value"}.
void read_http_headers(const Block& block, HttpSettings& made, Notes& notes) {
    if (!block.text.empty()) {
        notes.cannot("the headers are computed: write them out");
    } else if (block.is("http_header") && block.kind == Block::Kind::kObject) {
        return set_header(made, block["key"].text, block["value"].text);
    }
    for (const Block& header : block.children) {
        header.key.empty() ? set_header(made, header["key"].text, header["value"].text)
                           : set_header(made, header.key, header.text);
    }
}

void read_tls_files(const Block& block, ForeignTls& made, Notes& notes) {
    for (const auto& [key, path] :
         {std::pair("cacertfile", &made.ca_file), std::pair("certfile", &made.cert_file),
          std::pair("keyfile", &made.key_file)}) {
        const Block& file = block[key];
        const std::string& text = file.children.empty() ? file.text : file["file"].text;
        if (file.computed() || text.find('\n') != std::string::npos || text.starts_with("-----")) {
            notes.cannot(std::string(key) + " is no path: save it as a file, and name that in " +
                         "the sink's tls");
        } else if (!text.empty()) {
            *path = text;
            notes.check("the sink reads " + text + ": copy it to each node, and fix its path");
        }
    }
    if (const Block& verify = block["verify"]; !verify.empty()) {
        made.verify = verify.text != "verify_none" && verify.flag() != false;
    }
}

// Effect: what the block sets replaces what `made` had.
void read_http_part(const Block& part, HttpSettings& made, Notes& notes) {
    report_other_keys(part, std::string(kHttpKeys) + " " + std::string(kHttpTuningKeys),
                      "the HTTP action", notes);
    for (const auto& [key, value] :
         {std::pair("url", &made.url), std::pair("api", &made.url), std::pair("path", &made.path),
          std::pair("method", &made.method), std::pair("body", &made.body)}) {
        *value = part[key].text.empty() ? *value : part[key].text;
    }
    for (const Block& child : part.children) {
        if (child.is_among("headers http_header")) {
            read_http_headers(child, made, notes);
        } else if (child.is_among(kHttpTuningKeys)) {
            notes.check("the sink has the hub's own timeouts, retries and buffers");
        }
    }
    if (made.url.starts_with("https:")) {
        read_tls(part, "the HTTP action's ssl", made.tls, notes);
    }
    if (!part["auth"].empty() || !part["token"].empty()) {
        notes.cannot("the signature of the requests; a sink has a signature of its own");
    }
    if (!part["fallback_actions"].empty()) {
        notes.cannot(
            "the fallback_actions; give the sink a dead_letter queue for what it cannot deliver");
    }
}

}  // namespace

Members ForeignTls::members() const {
    Members made;
    made.text("ca_file", ca_file).text("cert_file", cert_file).text("key_file", key_file);
    return verify == false ? made.raw("verify", "false") : made;
}

void read_tls(const Block& holder, const std::string& owner, ForeignTls& made, Notes& notes) {
    if (!holder["ssl"].flag()) {  // version 4 has a switch there
        report_other_keys(holder["ssl"], kTlsKeys, owner, notes);
    }
    read_tls_files(holder["ssl"], made, notes);
    read_tls_files(holder, made, notes);
}

void report_verification(const ForeignTls& tls, bool of_emqx, Notes& notes) {
    if (tls.verify == false) {
        notes.check("the sink does not verify the receiver's certificate, as it was set there");
    } else if (!tls.verify && of_emqx) {
        notes.check("the sink verifies the receiver's certificate, which EMQX by default does not");
    }
}

std::vector<const Block*> parts_of_action(const Block& whole, const ForeignAction& action) {
    const auto find = [&](std::string_view section, const std::string& name) {
        const bool http = action.kind == "http" || action.kind == "webhook";
        const Block& kinds = whole[section];
        return &(http ? kinds.child({"http", "webhook"}) : kinds[action.kind]).named(name);
    };
    const Block* own = find("actions", action.name);
    own = own->empty() ? find("bridges", action.name) : own;
    return {find("connectors", (*own)["connector"].text), own, &(*own)["parameters"]};
}

HttpSettings read_http_settings(const Block& whole, const ForeignAction& action, Notes& notes) {
    std::vector<const Block*> parts;
    if (!action.name.empty()) {
        parts = parts_of_action(whole, action);
        if (parts[1]->empty()) {
            notes.check("the input lacks the settings of " + action.name +
                        ", so it is taken to POST the whole output; cluster.hocon has them");
        }
    }
    const std::string& resource = action.settings["$resource"].text;
    for (const Block& one : whole["resources"].children) {
        if (!resource.empty() && one["id"].text == resource) {
            parts.push_back(&one["config"]);
        }
    }
    parts.push_back(&action.settings);
    HttpSettings made;
    for (const Block* part : parts) {
        read_http_part(*part, made, notes);
    }
    report_verification(made.tls, parts.size() > 1 && made.url.starts_with("https:"), notes);
    return made;
}

}  // namespace causeway::rules

// Products, bans and tokens by HTTP: documents of the control group, checked here before they are
// proposed (docs/reference/api.md). The API's loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/access/auth/product.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::api {

// The answer when the control group has not stored a document.
io::HttpResponse refusal_of(const node::Answer& answer);

// `handler`, but 503 until the control group has spoken.
Handler with_documents(const registry::Directory& directory, Handler handler);

// For Node::propose(): responds with `done`, or else with 409 or 503 and the notes of `done`.
absl::AnyInvocable<void(node::Answer)> respond_if_agreed(io::HttpResponder responder,
                                                         io::HttpResponse done);

class DocumentsApi {
public:
    DocumentsApi(io::Loop& loop, node::Node& node, const registry::Directory& directory,
                 RecordClient& records, Routes& routes);

private:
    // A product that is to stand where one may be.
    struct Replacement;

    void add_products(Routes& routes);
    void list_products(io::HttpResponder responder);
    void show_product(const std::string& name, const io::HttpRequest& request,
                      io::HttpResponder responder);
    void put_product(const std::string& name, const io::HttpRequest& request,
                     io::HttpResponder responder);
    void replace(const std::shared_ptr<Replacement>& replacement);
    // Effect: replaces it when this node may have heard of what is there; after some tries it is
    // refused.
    void replace_later(const std::shared_ptr<Replacement>& replacement);
    void delete_product(const std::string& name, const io::HttpRequest& request,
                        io::HttpResponder responder);
    void rotate_product(const std::string& name, const io::HttpRequest& request,
                        io::HttpResponder responder);
    void switch_product(const std::string& name, const io::HttpRequest& request,
                        io::HttpResponder responder);
    void look_for_devices(const std::string& prefix, std::size_t at, io::HttpResponder responder,
                          control::DeleteDocument command);
    void list_bans(io::HttpResponder responder);
    void change_ban(const io::HttpRequest& request, io::HttpResponder responder);
    void list_tokens(io::HttpResponder responder);
    void revoke_token(Call& call);
    void make_token(Call& call, JsonFields& body);
    // `answer` is given if the control group does it.
    void propose(control::Command command, io::HttpResponder responder, io::HttpResponse answer);
    [[nodiscard]] const control::Document* find(std::string_view kind,
                                                const std::string& name) const;

    io::Loop& loop_;
    node::Node& node_;
    const registry::Directory& directory_;
    RecordClient& records_;
    std::vector<std::shared_ptr<Replacement>> late_;  // until the timer fires
    io::Timer late_timer_;
};

}  // namespace causeway::api

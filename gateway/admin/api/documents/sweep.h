// Tokens and bans that have ended share the control group's room with products and with those that
// last. So whoever adds a document first has the oldest of them deleted. The API's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/node/node.h"
#include "gateway/admin/registry/directory.h"

namespace causeway::api {

// Of those that have ended, the newest stay within both limits, so that lists can show them.
inline constexpr std::size_t kEndedDocumentsMax = 256;
inline constexpr std::size_t kEndedDocumentsBytesMax = 256U << 10U;
inline constexpr std::size_t kSignInsOfUserMax = 16;

// What is to go before one more document comes. Pure. `user`: the document is the token of that
// operator's sign-in, so the oldest of too many goes too. Precondition: the directory has
// documents.
[[nodiscard]] std::vector<control::DeleteDocument> documents_to_sweep(
    const registry::Directory& directory, std::uint64_t now_s, std::string_view user = {});

// Effect: proposes to delete those, ahead of what the caller proposes next.
void sweep(io::Loop& loop, node::Node& node, const registry::Directory& directory,
           std::string_view user = {});

}  // namespace causeway::api

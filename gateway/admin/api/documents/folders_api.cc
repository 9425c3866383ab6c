#include "gateway/admin/api/documents/folders_api.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/message/level.h"
#include "gateway/admin/api/documents/documents_api.h"

namespace causeway::api {
namespace {

constexpr const char* kFolderDocuments = "folder";
constexpr std::size_t kFoldersMax = 32;
constexpr std::uint32_t kLevelOfFolders = 22;

constexpr std::string_view kFolderDescriptions = R"md(
# GET /v1/folders
Lists the folders of `causeway apply`, and the objects that each one manages. See
docs/operate/apply.md.

Answer:
- `folders`: Each has its `name`, its `revision`, and `objects` as in a `PUT`.

# PUT /v1/folders/{folder}
Records which objects a folder manages, and changes none of them. A record without objects is
deleted.

    PUT /v1/folders/main?revision=0 {"objects": {"product pump": {}, "queue jobs": {}}}

Request:
- `objects`: Each key is the kind and the name of an object. Its value has a short digest for each
  secret that the folder gave to the object.

Statuses:
- 409: The record has another revision, or an upgrade is not finished.
- 413: The record is larger than 64 KiB.
- 507: There are already 32 folders.
)md";

Json folders_in(const control::Documents& documents) {
    Json all = Json::array();
    for (auto at = documents.lower_bound({kFolderDocuments, ""});
         at != documents.end() && at->second.kind == kFolderDocuments; ++at) {
        all.push_back({{"name", at->second.name},
                       {"revision", at->second.revision},
                       {"objects", parse_json(at->second.text)}});
    }
    return all;
}

bool is_folder_record(const Json& objects) {
    return objects.is_object() && std::ranges::all_of(objects, [](const Json& digests) {
               return digests.is_object() && std::ranges::all_of(digests, &Json::is_string);
           });
}

void put_folder(node::Node& node, const registry::Directory& directory, Call& call,
                JsonFields& body) {
    const std::string& name = call.names[0];
    const auto expected = number_of(call.request, "revision", control::kAnyDocument);
    body.require("objects");
    if (refuse_problem(body, call.responder)) {
        return;
    }
    const Json objects = parse_json(call.request.body).value("objects", Json());
    const std::string text = compact_json(objects);
    const bool is_new = !directory.documents()->contains({kFolderDocuments, name});
    if (!auth::is_name(name)) {
        call.responder.respond(error(400, "a folder's name is 1 to 64 of A-Z a-z 0-9 _ . : -"));
    } else if (!expected || !is_folder_record(objects)) {
        call.responder.respond(error(400, expected
                                              ? "objects must have an object of strings for each"
                                              : "revision must be a number"));
    } else if (directory.level() < kLevelOfFolders) {
        call.responder.respond(error(409, needs_level("causeway apply")));
    } else if (text.size() > control::kDocumentBytesMax) {
        call.responder.respond(error(413, "the names take more than 64 KiB: divide the folder"));
    } else if (is_new && folders_in(*directory.documents()).size() >= kFoldersMax) {
        call.responder.respond(
            error(507, concat("there are ", kFoldersMax, " folders: release one")));
    } else {
        const auto command =
            objects.empty()
                ? control::Command(control::DeleteDocument{kFolderDocuments, name, *expected})
                : control::Command(control::PutDocument{kFolderDocuments, name, *expected, text});
        node.propose(call.loop, command,
                     [count = objects.size(),
                      to = std::move(call.responder)](const node::Answer& done) mutable {
                         io::HttpResponse answer =
                             ok(Json{{"revision", count == 0 ? 0 : done.outcome.version}});
                         answer.notes.emplace_back("objects", std::to_string(count));
                         to.respond(done.ok ? std::move(answer) : refusal_of(done));
                     });
    }
}

}  // namespace

void add_folder_routes(Routes& routes, node::Node& node, const registry::Directory& directory) {
    const Handler list = with_documents(directory, [&directory](Call& call) {
        call.responder.respond(ok(Json{{"folders", folders_in(*directory.documents())}}));
    });
    const Handler put = with_documents(
        directory, with_body(std::bind_front(put_folder, std::ref(node), std::cref(directory))));
    // clang-format off
    routes.describe(kFolderDescriptions);
    routes.add("reference/access-api.md", {
        {"GET /v1/folders?limit", {access::Need::kOperate, Area::kProducts}, list, "List folders",
         "{folders!:[{name! revision!:int objects!:{}}]}"},
        {"PUT /v1/folders/{folder}?revision:int", changes(Area::kProducts), put, "Record a folder",
         "{revision!:int}", "{objects!:{...}}"},
    });
    // clang-format on
}

}  // namespace causeway::api

// What a migration has gathered so far, and how that becomes files. Internal to the module.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "gateway/access/auth/permission.h"
#include "gateway/program/migrate/migrate.h"

namespace causeway::migrate {

using Json = nlohmann::ordered_json;
using Permissions = std::vector<auth::Permission>;

// Effect: appends `more`, so `list` has precedence. Neighbours that differ only in topics merge.
void append(Permissions& list, const Permissions& more);
[[nodiscard]] auth::Permission publish_and_subscribe(bool allow, std::vector<std::string> topics);
// As near to "everything" as permissions come, since no filter covers all topics with "$".
[[nodiscard]] auth::Permission allow_everything();
[[nodiscard]] Json to_json(const Permissions& permissions);

struct User {
    Place place;
    std::vector<std::string> hashes{};
    std::string clear_password{};
    std::string pre_shared_key{};  // bytes
    Permissions permissions{};
    std::string client_id{};
    bool enabled = true;
};

struct ProductDraft {
    std::string name;
    Place place;  // of its permissions
    std::set<std::string> schemes;
    bool filter_deliveries = true;
    bool enabled = true;
    Permissions permissions;
    std::map<std::string, User> users;
};

struct Line {
    Place place;
    std::string text;  // without blanks at its ends
};

class Draft {
public:
    explicit Draft(const Machine& its_machine) : machine(its_machine) {}

    void not_needed(const Place& place, std::string text);
    void warn(const Place& place, std::string text);
    void not_carried(const Place& place, std::string text);
    void error(const Place& place, std::string text);
    // Like not_carried(), for rules that may deny what the product allows. Effect: disables it.
    void denial_not_carried(ProductDraft& product, const Place& place, std::string text);

    // The lines of a text file that are neither blank nor comments with "#". A file that cannot be
    // read has none, and is an error of `named_at`.
    std::vector<Line> lines_of(const std::string& path, const Place& named_at);
    // The topic as a permission can hold it. If none can, there is a note, and an allow gets
    // nullopt. A deny then gets a wider filter, so that nothing is opened.
    std::optional<std::string> permission_topic(const Place& place, std::string topic, bool allow);
    void warn_of_client_id(const Place& place, std::string_view variable);
    void warn_of_dollar_topics(const Place& place);
    // Effect: adds the user, in the place of an earlier one of that name, which gets a note.
    void add_user(std::map<std::string, User>& users, const std::string& name, User user);

    ProductDraft& add_product();
    // An empty `host` means every address. `listener` gets "bind", and "plaintext" if it needs it.
    void add_listener(const Place& place, Json listener, std::string host, std::uint16_t port);
    // Returns the path by which the configuration names the file. Equal bytes are added only once.
    std::string add_file(const std::string& name, const std::string& bytes,
                         const char* folder = "tls");
    // Bridges run only with causeway.json. Beside the old broker, they would take its client ids.
    void add_bridge(Json sink, std::vector<Json> rules);
    [[nodiscard]] const std::vector<Json>& rule_file() const { return rule_file_; }

    // Everything is checked as the hub will check it. A user that would be refused is left out.
    Migration finish() &&;

    const Machine& machine;
    Json config = Json::object();  // without the listeners

private:
    struct Listener {
        Json json;
        std::string host;
        std::uint16_t port = 0;
    };

    [[nodiscard]] std::string config_text(bool beside) const;
    void note_clashes(const ProductDraft& product);
    void write_product(const ProductDraft& product, std::string& devices);

    std::vector<Listener> listeners_;
    std::deque<ProductDraft> products_;
    std::vector<Json> rule_file_;  // the sinks and rules of the bridges
    Migration made_;
};

// In double quotes, and shortened if it is long.
[[nodiscard]] std::string in_quotes(std::string_view text);
// Whether `word` is one of `words`, which have single blanks between them.
[[nodiscard]] bool is_among(std::string_view word, std::string_view words);

}  // namespace causeway::migrate

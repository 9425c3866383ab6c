// Makes our sink of the settings that another product has for a database, a broker or a store.
// Internal to rules/convert.
#pragma once

#include <string>
#include <string_view>

#include "rules/convert/exports.h"
#include "rules/convert/native.h"
#include "rules/convert/notes.h"

namespace causeway::rules {

// Our type of sink for another product's kind of action; empty if there is none.
[[nodiscard]] std::string sink_type_of(const std::string& kind);

// All settings of the action in one object, wherever they stand: in the action, its parameters, its
// connector or its resource. It is empty if the input lacks them.
[[nodiscard]] Block settings_of(const Block& whole, const ForeignAction& action);

// Builds a sink. A missing setting gets a value that leads nowhere and a note. No secret is copied.
class SinkDraft {
public:
    // `theirs` must outlive the draft.
    SinkDraft(std::string id, const std::string& type, const Block& theirs, Notes& notes);

    // Each of the next five reads the server and the login, and adds a note for every other key
    // that is not among the words of `more`.
    void database(const std::string& database, std::string_view more);
    void kafka(const std::string& kind, std::string_view more);
    void mqtt(std::string_view more);
    void influxdb(std::string_view more);
    void s3(std::string_view more);

    // Sets a required setting. If `value` is not known, it gets `otherwise` and a note.
    void require(const std::string& key, const std::string& value,
                 std::string_view otherwise = "unknown");
    [[nodiscard]] Members& members() { return members_; }
    [[nodiscard]] const std::string& id() const { return id_; }
    [[nodiscard]] std::string json() const { return members_.json(); }

private:
    void report_keys(std::string_view own, std::string_view more);
    void ask_for(const std::string& key);
    void server();
    void login(const std::string& user, const Block& password);
    void secret(const std::string& key, const Block& given);
    void tls(const Block& holder, bool usual);

    std::string id_;
    const Block& theirs_;
    Notes& notes_;
    Members members_;
};

// The SQL of a rule of EMQX with topics of ours in the place of its sources `$bridges/mqtt:NAME`.
struct BridgedSql {
    std::string sql;
    std::string prefix{};  // what a bridge puts before its local topics; empty: nothing
    NativeSinks sinks{};
};
[[nodiscard]] BridgedSql bridge_sources(const Block& whole, const std::string& sql, Notes& notes);

}  // namespace causeway::rules

// What the conversion makes of odd files. test/e2e/migrate_test.py compares it with a real
// mosquitto.
#include "gateway/program/migrate/migrate.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"

#include <algorithm>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/access/auth/acl.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/password.h"
#include "rules/engine/rule_set.h"

namespace causeway::migrate {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

using Files = std::map<std::string, std::string>;

class FilesInMemory final : public Machine {
public:
    explicit FilesInMemory(Files files) : files_(std::move(files)) {}
    [[nodiscard]] bool exists(const std::string& path) const override {
        return files_.contains(path) || list(path).has_value();
    }
    [[nodiscard]] Result<std::string> read(const std::string& path) const override {
        return files_.contains(path) ? Result<std::string>(files_.at(path)) : fail("no " + path);
    }
    [[nodiscard]] Result<std::vector<std::string>> list(const std::string& path) const override {
        std::vector<std::string> names;
        for (const auto& [name, bytes] : files_) {
            if (name.starts_with(path + "/")) {
                names.push_back(name.substr(path.size() + 1));
            }
        }
        return names.empty() ? fail("no " + path) : Result<std::vector<std::string>>(names);
    }
    [[nodiscard]] bool has_ipv6() const override { return false; }

private:
    Files files_;
};

Migration mosquitto(Files files) { return from_mosquitto(FilesInMemory(std::move(files)), "conf"); }

Migration emqx(const Files& files) {
    std::vector<std::string> paths;
    for (const auto& [path, bytes] : files) {
        paths.push_back(path);
    }
    return from_emqx(FilesInMemory(files), paths);
}

std::string file_of(const Migration& made, const std::string& path) {
    for (const MadeFile& file : made.files) {
        if (file.path == path) {
            return file.bytes;
        }
    }
    return "";
}

std::vector<std::string> notes_of(const Migration& made, Note::Kind kind) {
    std::vector<std::string> texts;
    for (const Note& note : made.notes) {
        if (note.kind == kind) {
            texts.push_back(to_text(note));
        }
    }
    return texts;
}

std::string hash(char filler, const std::string& iterations = "101") {
    return "$7$" + iterations + "$" + to_base64(std::string(12, 's')) + "$" +
           to_base64(std::string(64, filler));
}

bool first_user_has_password(const Migration& made, std::string_view password) {
    const std::string devices = file_of(made, "devices.jsonl");
    const auto device = auth::parse_device(devices.substr(0, devices.find('\n')));
    return device &&
           std::any_of(device->passwords.begin(), device->passwords.end(), [&](const auto& one) {
               return auth::verify_password(*auth::parse_password_hash(one.value), password);
           });
}

constexpr const char* kConf = "listener 1883\npassword_file passwd\nacl_file acl\n";

TEST(FromMosquitto, FilesAsPeopleSaveThemWorkLikeCleanOnes) {
    const Migration clean =
        mosquitto({{"conf", kConf},
                   {"passwd", "john doe:" + hash('a') + "\n50%u:" + hash('b')},
                   {"acl", "user john doe\ntopic read a b\ntopic c\nuser 50%u\ntopic d\n"}});
    const Migration saved = mosquitto(
        {{"conf", "\xEF\xBB\xBFlistener\t1883 # all\r\n\r\npassword_file  passwd \r\nacl_file acl"},
         {"passwd", "\xEF\xBB\xBFjohn doe : " + hash('a') + "\r\n\r\n# x:y\r\n50%u:" + hash('b')},
         {"acl",
          "\xEF\xBB\xBFuser john doe \r\n  topic read  a b\r\n # x\r\nuser 50%u\r\ntopic d\r\n"
          "user john doe\r\ntopic\tc\r\n"}});
    EXPECT_THAT(saved.notes, IsEmpty());
    EXPECT_EQ(saved.user_count, 2U);
    for (const MadeFile& file : clean.files) {
        EXPECT_EQ(file_of(saved, file.path), file.bytes);
    }
}

TEST(FromMosquitto, EachBadLineOfAPasswordFileIsListedWithoutItsSecret) {
    const Migration made = mosquitto({{"conf", kConf},
                                      {"acl", ""},
                                      {"passwd", "ann:" + hash('a') + "\nann:" + hash('b') +
                                                     "\nslow:" + hash('c', "2000000000") +
                                                     "\nbob:sesame\nsesame\n\xF6:" + hash('d')}});
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried),
                ElementsAre(AllOf(StartsWith("passwd:1:"), HasSubstr("again at passwd:2")),
                            StartsWith("passwd:3:"), StartsWith("passwd:4:"),
                            StartsWith("passwd:5:"), StartsWith("passwd:6:")));
    EXPECT_EQ(made.user_count, 1U);
    EXPECT_THAT(file_of(made, "devices.jsonl"), HasSubstr(hash('b')));
    EXPECT_THAT(file_of(made, "report.txt"), Not(HasSubstr("sesame")));
}

TEST(FromMosquitto, NothingIsMadeOfAnAclThatIsBrokenOrMissing) {
    const Migration broken =
        mosquitto({{"conf", kConf}, {"passwd", ""}, {"acl", "usr a\ntopic rw a\ntopic a/#/b"}});
    EXPECT_THAT(notes_of(broken, Note::Kind::kError),
                ElementsAre(StartsWith("acl:1:"), StartsWith("acl:2:"), StartsWith("acl:3:")));
    EXPECT_THAT(broken.files, IsEmpty());
    EXPECT_THAT(notes_of(mosquitto({{"conf", kConf}, {"passwd", ""}}), Note::Kind::kError),
                ElementsAre(StartsWith("conf:3:")));
}

TEST(FromMosquitto, ADenialThatCannotBeWrittenIsWidened) {
    const Migration made = mosquitto({{"conf", kConf},
                                      {"passwd", ""},
                                      {"acl", "pattern deny a/${username}\npattern ${device}"}});
    EXPECT_EQ(made.count(Note::Kind::kNotCarried), 2U);
    EXPECT_THAT(file_of(made, "products/users.json"),
                AllOf(HasSubstr("a/#"), Not(HasSubstr("${"))));
}

TEST(FromMosquitto, WhatHasNoLikeIsListed) {
    const Migration made =
        mosquitto({{"conf",
                    "include_dir /mosquitto/config/d\nmax_packet_size 2000\nmax_qos 2\n"
                    "persistent_client_expiration 2d\nretain_available true\npid_file x\n"},
                   {"d/a.conf", "listener 1883\nlistener 1884\nmount_point x/\n"},
                   {"d/b.conf", "connection c\nremote_password sesame\nplugin x.so\nnonsense\n"},
                   {"d/c.conf.off", "nonsense"}});
    EXPECT_EQ(made.listener_count, 1U);
    const std::string report = file_of(made, "report.txt");
    for (const char* place :
         {"conf:1: warn", "conf:6: not needed", "a.conf:2: not c", "a.conf:3: not c",
          "b.conf:1: not c", "b.conf:2: not c", "b.conf:3: not c", "b.conf:4: not c"}) {
        EXPECT_THAT(report, HasSubstr(place));
    }
    EXPECT_THAT(report,
                AllOf(Not(HasSubstr("sesame")), Not(HasSubstr(".off")), Not(HasSubstr("conf:5"))));
    EXPECT_THAT(file_of(made, "causeway.json"),
                AllOf(HasSubstr("\"packet_bytes_max\": 2000"), HasSubstr("172800")));
    EXPECT_THAT(file_of(made, "products/users.json"), HasSubstr("\"permissions\": []"));
}

TEST(FromMosquitto, ListenersShareTheirUsersUnlessAFileThatTheyReadDiffers) {
    const std::string conf =
        std::string("per_listener_settings true\n") + kConf +
        "listener 8883\npsk_hint h\npsk_file keys\nacl_file acl\nuse_identity_as_username true\n"
        "listener 8884\npsk_hint h\npsk_file keys\nacl_file acl\npassword_file passwd\n";
    Files files{{"conf", conf},
                {"passwd", "ann:" + hash('a') + "\nbob:" + hash('b')},
                {"others", "ann:" + hash('c') + "\nusers/eve:" + hash('d')},
                {"keys", "sensor:00112233445566778899aabbccddeeff"},
                {"acl", "user bob\ntopic a\nuser sensor\ntopic b\n"}};
    const Migration one = mosquitto(files);
    EXPECT_THAT(one.products, ElementsAre("users"));
    EXPECT_EQ(one.user_count, 3U);

    files["conf"] += "listener 1884\npassword_file others\nacl_file acl\n";
    const Migration two = mosquitto(files);
    EXPECT_THAT(two.products, ElementsAre("users", "users2"));
    EXPECT_THAT(notes_of(two, Note::Kind::kWarning),
                ElementsAre(HasSubstr("a key and no user name"), HasSubstr("\"ann\" are in both")));
    EXPECT_THAT(notes_of(two, Note::Kind::kNotCarried),
                ElementsAre(AllOf(StartsWith("others:2"), HasSubstr("cannot log in"))));
}

TEST(FromMosquitto, WithoutAListenerItStaysOnLoopback) {
    EXPECT_THAT(file_of(mosquitto({{"conf", ""}}), "causeway.json"),
                AllOf(HasSubstr("127.0.0.1:1883"), HasSubstr("\"anonymous\": true")));
}

std::string without_blanks(std::string text) {
    std::erase_if(text, [](char c) { return c == ' ' || c == '\n'; });
    return text;
}

// The rule file without blanks, or why the hub would refuse it.
std::string bridges_of(const Migration& made) {
    const rules::SourceFile file{"f.json", file_of(made, kBridgesFile)};
    const auto set = rules::RuleSet::compile({&file, 1});
    return set ? without_blanks(file.text) : set.error().front().message;
}

constexpr const char* kBridge = "connection up\naddress there\nremote_clientid me\n";

TEST(FromMosquitto, ABridgeBecomesASinkWithItsSecretsInFiles) {
    const Migration made = mosquitto(
        {{"conf",
          "\xEF\xBB\xBF"
          "connection my.cloud\r\naddress ::1:8883 # main\r\nclientid c\r\nremote_username u\r\n"
          "remote_password open # sesame\r\nbridge_cafile ca\r\nbridge_certfile crt\r\n"
          "bridge_keyfile key\r\nbridge_alpn mqtt\r\nlistener 1883\r\nkeepalive_interval 2\r\n"
          "try_private false\r\ntopic a/#\r\ntopic # IN 1 \"\" r/ # all\r\ntopic /+ out 2 l "
          "r2\r\n"},
         {"ca", "1"},
         {"crt", "2"},
         {"key", "3"}});
    EXPECT_EQ(bridges_of(made),
              R"([{"sink":"my_cloud","type":"mqtt","host":"::1","port":8883,"client_id":"c",)"
              R"("user":"u","password":{"file":"secrets/my_cloud.txt"},"tls":{"ca_file":"tls/ca",)"
              R"("cert_file":"tls/crt","key_file":"tls/key"},"alpn":"mqtt","out":[{"filter":"a/#",)"
              R"("qos_max":0},{"filter":"+","local_prefix":"l/","remote_prefix":"r2/",)"
              R"("qos_max":2}],"in":[{"filter":"#","remote_prefix":"r/","qos_max":1}],)"
              R"("one_connection":true,"protocol":"3.1.1","bridge_flag":false,"keep_alive_s":5}])");
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried), IsEmpty());
    for (const MadeFile& file : made.files) {
        EXPECT_EQ(file.bytes.find("sesame") != std::string::npos,
                  file.path == "secrets/my_cloud.txt");
    }
    EXPECT_EQ(file_of(made, "secrets/my_cloud.txt"), "open # sesame");
    EXPECT_THAT(file_of(made, "causeway.json"), HasSubstr("rules_dir"));
    EXPECT_THAT(file_of(made, "beside.json"), Not(HasSubstr("rules_dir")));
}

TEST(FromMosquitto, ABridgeWhoseTopicsGoBothWaysSpeaksVersion5) {
    const Migration made = mosquitto({{"conf", std::string(kBridge) + "topic # both 1\n"}});
    EXPECT_THAT(bridges_of(made), HasSubstr(R"("protocol":"5.0")"));
    EXPECT_THAT(notes_of(made, Note::Kind::kWarning),
                Contains(AllOf(StartsWith("conf:4:"), HasSubstr("MQTT 5.0"))));
}

TEST(FromMosquitto, WhatTheHubWouldRefuseOfABridgeIsListed) {
    std::string conf = std::string(kBridge) +
                       "topic $SYS/# out\ntopic a sideways\ntopic \"\" both 0 x y\n"
                       "topic # in 0 a b\nstart_type lazy\nbridge_insecure true\n";
    conf += "topic \"\" in 0 x y\ntopic t out 0 l_ r_\n";
    for (int i = 0; i < 64; ++i) {
        conf += "topic n/" + std::to_string(i) + "\n";
    }
    conf += "connection twin\naddress there\nclientid me\n";
    conf += "connection keyed\nbridge_psk 5e5a3e\n";
    conf += "connection up\naddress one two\ntopic a\n";
    const Migration made = mosquitto({{"conf", conf}});
    std::vector<std::size_t> lines;
    for (const Note& note : made.notes) {
        if (note.kind == Note::Kind::kNotCarried) {
            lines.push_back(note.place.line);
        }
    }
    EXPECT_THAT(lines, ElementsAre(4, 5, 6, 7, 8, 9, 75, 76, 79, 80, 82));
    EXPECT_EQ(made.bridge_count, 2U);
    EXPECT_THAT(bridges_of(made), AllOf(HasSubstr("up.rename3"), HasSubstr(R"("sink":"up-2")")));
    EXPECT_THAT(file_of(made, "report.txt"), Not(HasSubstr("5e5a3e")));
}

Migration with_dynsec(const std::string& json, const std::string& more = "") {
    return mosquitto({{"conf",
                       "listener 1883\nplugin /usr/lib/mosquitto_dynamic_security.so\n"
                       "plugin_opt_config_file dyn.json\n" +
                           more},
                      {"dyn.json", json},
                      {"passwd", "ann:" + hash('a') + "\nbob:" + hash('b')},
                      {"acl", "pattern all/#\n"}});
}

// Each ACL is the type, "+" or "-", and the topic, with blanks between them.
std::string role(const std::string& name, const std::vector<std::string>& acls) {
    std::string list;
    for (const std::string& acl : acls) {
        const std::size_t blank = acl.find(' ');
        list += list.empty() ? R"({"acltype": ")" : R"(, {"acltype": ")";
        list += acl.substr(0, blank) + R"(", "topic": ")" + acl.substr(blank + 3);
        list += acl[blank + 1] == '+' ? R"(", "allow": true})" : R"(", "allow": false})";
    }
    return R"({"rolename": ")" + name + R"(", "acls": [)" + list + "]}";
}

// For each topic, "w" if the first user may publish there, "r" if it may read it, and a comma.
std::string rights_of_first_user(const Migration& made, const std::vector<std::string>& topics) {
    const std::string devices = file_of(made, "devices.jsonl");
    const auto device = auth::parse_device(devices.substr(0, devices.find('\n')));
    if (!device) {
        return device.error().message;
    }
    const auth::Policy::List list = device->permissions;
    const auto policy = auth::Policy::compile({&list, 1});
    std::string rights;
    for (const std::string& topic : topics) {
        rights += policy->may_publish({}, topic, 0, false) ? "w" : "";
        rights += policy->may_receive({}, topic, 0) ? "r," : ",";
    }
    return rights;
}

std::string rights_by(const std::vector<std::string>& acls, const std::string& defaults,
                      const std::vector<std::string>& topics) {
    return rights_of_first_user(
        with_dynsec(
            R"({"clients": [{"username": "ann", "roles": [{"rolename": "r"}]}], "roles": [)" +
            role("r", acls) + R"(], "defaultACLAccess": {)" + defaults + "}}"),
        topics);
}

TEST(FromDynsec, AUserReadsWhatItCouldBothSubscribeToAndReceive) {
    const std::string receives = R"("publishClientReceive": true)";
    EXPECT_EQ(rights_by({"subscribePattern + a/+/c", "publishClientReceive + +/b/#"}, "",
                        {"a/b/c", "a/x/c", "x/b/c"}),
              "r,,,");
    EXPECT_EQ(rights_by({"subscribeLiteral - #", "subscribePattern + #",
                         "publishClientReceive - secret/#"},
                        receives, {"a", "secret/1", "$SYS/x", "$CONTROL/x"}),
              "r,,r,,");
    EXPECT_EQ(
        rights_by({"subscribePattern - #", "subscribePattern + $SYS/#"}, receives, {"$SYS/x"}),
        ",");
    EXPECT_EQ(rights_by({"publishClientSend - a/#"}, R"("publishClientSend": true)", {"a", "b"}),
              ",w,");
}

TEST(FromDynsec, WhatCouldBeAVariableOpensNothing) {
    EXPECT_EQ(rights_by({"publishClientSend - a/%u", "publishClientSend - b/${username}",
                         "publishClientSend + a/#", "publishClientSend + b/#",
                         "publishClientSend + c/%c"},
                        "", {"a/ann", "a/x/y", "b/${username}", "c/%c"}),
              ",w,,,");
}

TEST(FromDynsec, OwnRolesComeBeforeGroupsAndEachByPriorityAndName) {
    const Migration made = with_dynsec(
        R"({"clients": [{"username": "ann", "roles": [{"rolename": "z"}, {"rolename": "y"},
                        {"rolename": "gone"}]}],
            "groups": [{"groupname": "a", "roles": [{"rolename": "all"}],
                        "clients": [{"username": "ann"}]},
                       {"groupname": "b", "roles": [{"rolename": "g", "priority": 9}],
                        "clients": [{"username": "ann", "priority": 1}]}], "roles": [)" +
        role("y", {"publishClientSend - 1"}) + "," +
        role("z", {"publishClientSend + 1", "publishClientSend + 2"}) + "," +
        role("g", {"publishClientSend - 2", "publishClientSend - 3"}) + "," +
        role("all", {"publishClientSend + #"}) + "]}");
    EXPECT_EQ(rights_of_first_user(made, {"1", "2", "3", "4"}), ",w,,w,");
}

TEST(FromDynsec, AClientThatIsDisabledOrBoundToAnIdStaysOut) {
    const Migration made = with_dynsec(
        "\xEF\xBB\xBF{\"clients\": [\r\n"
        R"({"username": "a", "Disabled": true}, {"username": "b", "clientid": "b1"},
           {"username": "c", "password": "sesame", "salt": "", "iterations": 1}]})");
    EXPECT_EQ(file_of(made, "devices.jsonl"),
              R"({"product":"users","name":"a","enabled":false,"permissions":[]}
{"product":"users","name":"b","enabled":false,"client_id":"b1","permissions":[]}
{"product":"users","name":"c","enabled":false,"permissions":[]}
)");
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried),
                ElementsAre(HasSubstr("device enable"), Not(HasSubstr("sesame"))));
}

TEST(FromDynsec, TheAclFileHoldsOnlyForOtherUsers) {
    const Migration made = with_dynsec(R"({"clients": [{"username": "ann"}]})",
                                       "password_file passwd\nacl_file acl\n");
    EXPECT_EQ(rights_of_first_user(made, {"all/x"}), ",");
    EXPECT_THAT(file_of(made, "devices.jsonl"), AllOf(HasSubstr(hash('a')), HasSubstr("all/#")));
    EXPECT_THAT(file_of(made, "products/users.json"), Not(HasSubstr("all/#")));
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried), ElementsAre(StartsWith("conf:5:")));
}

TEST(FromDynsec, ABrokenFileIsAnErrorWithItsPlace) {
    const std::map<std::string, std::string> places{
        {"{\r\n\"a\": 1\r\n\"sesame\": 2}", "dyn.json:3:"},
        {"", "dyn.json:1:"},
        {std::string(100'000, '['), "dyn.json:1:"},
        {R"({"a": 1e999})", "dyn.json: error"},
        {R"({"clients": [{"username": "ann", "disabled": "yes"}]})", "\"ann\": \"disabled\" must"},
        {R"({"roles": [{"rolename": "r"}, {"rolename": "r"}]})", "comes twice"}};
    for (const auto& [json, place] : places) {
        EXPECT_THAT(notes_of(with_dynsec(json), Note::Kind::kError),
                    ElementsAre(AllOf(HasSubstr(place), Not(HasSubstr("sesame")))));
    }
}

TEST(FromDynsec, AMissingFileOpensNothing) {
    const Migration made = mosquitto({{"conf",
                                       "per_listener_settings true\nlistener 1883\n"
                                       "allow_anonymous true\nauth_plugin dynamic_security.so\n"
                                       "auth_opt_config_file gone\n"}});
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried), ElementsAre(StartsWith("conf:5:")));
    EXPECT_THAT(file_of(made, "causeway.json"), AllOf(HasSubstr("deny"), Not(HasSubstr("allow"))));
}

// `files` may have settings, which are read in the order of their names, and certs/.
Migration emqx_with(Files files) {
    files["0.csv"] = "user_id,password\nann,pw\n";
    files.emplace("acl.conf", "{deny, all}.");
    std::vector<std::string> paths;
    for (const auto& [path, bytes] : files) {
        if (!path.starts_with("certs/")) {
            paths.push_back(path);
        }
    }
    return from_emqx(FilesInMemory(files), paths);
}

TEST(FromEmqx, ItsDefaultsAreCarriedOverOrGetAWarning) {
    const Migration made = emqx_with({});
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried), IsEmpty());
    EXPECT_EQ(made.listener_count, 2U);
    for (const char* words : {"ssl.default on 8883", "wss.default on 8084", "$delayed/",
                              "mqueue_store_qos0", "session_expiry_interval is 2h by default"}) {
        EXPECT_THAT(notes_of(made, Note::Kind::kWarning), Contains(HasSubstr(words)));
    }
    EXPECT_THAT(without_blanks(file_of(made, "causeway.json")),
                AllOf(HasSubstr(R"("packet_bytes_max":1048576)"), HasSubstr(R"("inflight_max":32)"),
                      HasSubstr(R"("inbox_messages_max":1000,)")));
}

TEST(FromEmqx, FilesChangeItsListenersInPart) {
    const Migration made = emqx_with(
        {{"1.conf",
          "listeners.tcp.default {bind = 1884, acceptors = 4}\nlisteners.ws.default.bind = 80\n"
          "listeners.wss.default = marked_for_deletion\nlisteners.quic.q.bind = 14567\n"
          "listeners.ssl.default.ssl_options {verify = verify_peer, fail_if_no_peer_cert = true}"},
         {"2.conf",
          "listeners.tcp.default.proxy_protocol = true\nlisteners.ws.default.enable = false"},
         {"certs/cert.pem", "1"},
         {"certs/key.pem", "2"},
         {"certs/cacert.pem", "3"}});
    EXPECT_EQ(made.listener_count, 2U);
    for (const char* words : {"0.0.0.0:1884", "proxy_protocol", "0.0.0.0:8883", "tls/key.pem",
                              "tls/cacert.pem", "required"}) {
        EXPECT_THAT(file_of(made, "causeway.json"), HasSubstr(words));
    }
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried), ElementsAre(HasSubstr("quic.q")));
}

TEST(FromEmqx, LimitsAreReadWithTheirUnits) {
    const Migration made = emqx_with(
        {{"c",
          "mqtt {max_packet_size = 256MB, idle_timeout = 90000, max_mqueue_len = 0\n"
          "session_expiry_interval = 30d12h, max_inflight = many, upgrade_qos = true, novel = 1}\n"
          "flapping_detect.enable = true\n"
          "listeners.tcp.default {max_connections = 10, bytes_rate = \"1MB/2s\"\n"
          "max_conn_rate = \"5/s\"}\n"
          "listeners.ws.default {max_connections = 20, bytes_rate = \"1KB/s\"}"}});
    for (const char* words :
         {R"("packet_bytes_max":4194304)", R"("connect_timeout_s":90,)", R"("flapping_out_s":300)",
          R"("inbox_messages_max":1000000000)", R"("session_expiry_max_s":2635200)",
          R"("connections_max":30)", R"("publish_bytes_rate_max":524288)"}) {
        EXPECT_THAT(without_blanks(file_of(made, "causeway.json")), HasSubstr(words));
    }
    EXPECT_THAT(notes_of(made, Note::Kind::kNotCarried),
                ElementsAre(HasSubstr("max_conn_rate"), HasSubstr("max_inflight"),
                            HasSubstr("max_packet_size"), HasSubstr("mqtt.novel"),
                            HasSubstr("upgrade_qos")));
}

TEST(FromEmqx, DelayedTopicsAreNotUnderstood) {
    Files files{{"acl.conf", "%\n{allow, all, publish, [\"$delayed/#\"]}."},
                {"c",
                 "rule_engine.rules.later.actions = [\"x\", {function = republish, "
                 "args.topic = \"$delayed/5/t\"}]\n"}};
    EXPECT_THAT(file_of(emqx_with(files), "report.txt"),
                AllOf(HasSubstr("acl.conf:2: warning: A rule of the ACL names $delayed/"),
                      HasSubstr("\"later\" republishes to $delayed/")));
    files["c"] += "delayed.enable = false";
    EXPECT_THAT(file_of(emqx_with(files), "report.txt"), Not(HasSubstr("$delayed/")));
}

TEST(FromEmqx, UsersKeepTheirPasswords) {
    const std::string suffixed = to_hex(crypto::sha256("pwsalt"));
    EXPECT_TRUE(first_user_has_password(
        emqx({{"u", "\xEF\xBB\xBFuser_id,password_hash,salt\r\nann," + suffixed + ",salt\r\n"}}),
        "pw"));
    const std::string derived = to_hex(crypto::pbkdf2("pw", "salt", 10));
    EXPECT_TRUE(first_user_has_password(
        emqx({{"u", R"([{"user_id": "ann", "salt": "salt", "password_hash": ")" + derived + "\"}]"},
              {"c",
               "authentication = [{mechanism = password_based, backend = built_in_database, "
               "password_hash_algorithm {name = pbkdf2, mac_fun = sha256, iterations = 10}}]"}}),
        "pw"));
    const std::string stored = to_base64("salt" + to_hex(crypto::sha256("saltpw")));
    EXPECT_TRUE(first_user_has_password(
        emqx({{"e", R"({"auth_mnesia": [{"login": "ann", "type": "username", "password": ")" +
                        stored + "\"}]}"}}),
        "pw"));
}

TEST(FromEmqx, ARuleForAllKeepsItsPlaceBeforeThatOfAUser) {
    const Migration made =
        emqx({{"u", "user_id,password\nann,pw\n"},
              {"r", R"({"data": [{"username": "ann", "rules": [
                   {"topic": "first", "permission": "allow", "action": "publish", "qos": [1]}]}]})"},
              {"acl.conf",
               "{deny, all, publish, [\"a/%u\"]}.\n{allow, {user, \"ann\"}, pubsub, [\"#\"]}."}});
    EXPECT_THAT(file_of(made, "devices.jsonl"),
                HasSubstr(R"("topics":["first"],"qos":[1]},{"effect":"deny","action":"publish",)"
                          R"("topics":["a/${username}"]},{"effect":"allow","action":"both")"));
}

TEST(FromEmqx, BrokenInputsAreErrors) {
    for (const std::string& bytes :
         {std::string("{allow, all}\n{deny"), std::string("% c\n{allow, all, fly, []}."),
          "{allow," + std::string(1000, '['), std::string("\1\2\3\4abcdefgh"), std::string("[{")}) {
        EXPECT_EQ(emqx({{"f", bytes}}).count(Note::Kind::kError), 1U) << bytes;
    }
}

}  // namespace
}  // namespace causeway::migrate

// What the conversion makes of odd files. test/e2e/migrate_test.py compares it with a real
// mosquitto.
#include "gateway/program/migrate/migrate.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"

#include <algorithm>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/access/auth/device.h"
#include "gateway/access/auth/password.h"

namespace causeway::migrate {
namespace {

using testing::AllOf;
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

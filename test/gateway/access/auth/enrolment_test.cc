// Who may have a certificate, and what issuing, connecting and revoking do to a device's record.
#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/applicant.h"
#include "gateway/access/auth/issuing.h"

namespace causeway::auth::enrolment_test {
namespace {

using State = IssuedCertificate::State;

constexpr std::uint64_t kNow = 1'800'000'000;
constexpr std::uint64_t kYear = 365 * kSecondsOfDay;
constexpr std::string_view kSecret = "a-secret-of-20-bytes";

std::string digest(const std::string& name) { return to_hex(crypto::sha256(name)); }

IssuedCertificate issued(const std::string& name, const std::string& key = "key") {
    return {name, digest(name), "issuer", kNow, kNow + kYear, State::kPending, key, "der"};
}

Product product(const std::string& name, const std::string& enrolment) {
    return parse_product(R"({"name":")" + name +
                         R"(","auth":["x509"],"enrolment":{"enabled":true)" + enrolment + "}}")
        .value();
}

Device device(const std::string& more = "") {
    return parse_device(R"({"product":"p","name":"d")" + more + "}").value();
}

Device device_with_secret() {
    return device(R"(,"enrolment_secret":")" + std::string(kSecret) + '"');
}

std::string_view code_of(const MaybeRefusal& refusal) { return refusal ? refusal->code : "ok"; }

std::string_view verdict(const Applicant& applicant, const DeviceStanding& standing,
                         std::string_view key = "key", std::uint64_t now = kNow) {
    return code_of(check_standing(applicant,
                                  product("p", R"(,"create":true,"renew_after_end_days":10)"),
                                  standing, key, now));
}

Applicant holder_of(const std::string& name) {
    return device_applicant(
        {"p/d", "", digest(name), {"urn:causeway:device:p/d", "urn:causeway:enrolled:p"}}, "p/d");
}

Applicant claim() { return {Applicant::Kind::kClaim, "p", "d", digest("claim")}; }

TEST(Enrolment, ASecretServesOneKeyUntilThatHasConnected) {
    Device held = device_with_secret();
    const Applicant applicant = secret_applicant("p/d", kSecret);
    EXPECT_EQ(verdict(secret_applicant("p/d", "another-secret-1234"), {&held}), "wrong_secret");
    EXPECT_EQ(verdict(applicant, {}), "wrong_secret");
    EXPECT_EQ(verdict(applicant, {&held}), "ok");
    add_issued(held.enrolled, issued("a"), true, kNow);
    EXPECT_EQ(verdict(applicant, {&held}), "ok");
    EXPECT_EQ(verdict(applicant, {&held}, "another key"), "secret_used");
    note_connected(held.enrolled, digest("a"));
    EXPECT_EQ(verdict(applicant, {&held}), "wrong_secret");

    Device imported_again = device_with_secret();
    keep_enrolled(held.enrolled, imported_again.enrolled);
    EXPECT_EQ(imported_again, held);
}

TEST(Enrolment, AClaimTakesOnlyADeviceWithoutAPast) {
    Device bare = device();
    EXPECT_EQ(verdict(claim(), {}), "ok");
    EXPECT_EQ(verdict(claim(), {nullptr, false, true}), "barred");
    EXPECT_EQ(code_of(check_standing(claim(), product("p", ""), {}, "key", kNow)),
              "unknown_device");
    EXPECT_EQ(verdict(claim(), {&bare}), "ok");
    EXPECT_EQ(verdict(claim(), {&bare, true}), "taken");
    for (const Device& taken :
         {device_with_secret(), device(R"(,"secrets":["0123456789abcdef"])"),
          device(R"(,"subject":"CN=d")"), device(R"(,"certificates":[")" + digest("x") + "\"]")}) {
        EXPECT_EQ(verdict(claim(), {&taken}), "taken");
    }
    add_issued(bare.enrolled, issued("a"), false, kNow);
    EXPECT_EQ(verdict(claim(), {&bare}), "ok");
    EXPECT_EQ(verdict(claim(), {&bare}, "another key"), "taken");
    note_connected(bare.enrolled, digest("a"));
    EXPECT_EQ(verdict(claim(), {&bare}), "taken");
}

TEST(Enrolment, AWithdrawnClaimIsStillAClaim) {
    Catalogue catalogue;
    catalogue.add(std::make_shared<Product>(
        product("p", R"(,"claims":[{"value":")" + digest("claim") + R"(","until":1800000010}])")));
    const Applicant found = claim_applicant({"", "", digest("claim"), {}}, catalogue).value();
    EXPECT_EQ(code_of(check_applicant(found, catalogue, "", kNow)), "ok");
    EXPECT_EQ(code_of(check_applicant(found, catalogue, "", kNow + 10)), "claim_withdrawn");
    const std::uint64_t twin_hash = ByteReader(crypto::sha256("claim")).u64() | 1U;
    const Applicant twin =
        claim_applicant({"", "", digest("twin"), {}, 0, nullptr, twin_hash}, catalogue).value();
    EXPECT_EQ(code_of(check_applicant(twin, catalogue, "", kNow)), "claim_withdrawn");
    const Applicant unlisted =
        claim_applicant({"", "", digest("x"), {"urn:causeway:claim:p"}}, catalogue).value();
    EXPECT_EQ(code_of(check_applicant(unlisted, catalogue, "", kNow)), "claim_withdrawn");
}

TEST(Enrolment, AFactoryCertificateCountsOnlyForProductsThatListItsCa) {
    Catalogue catalogue;
    const std::string lists_it = R"(,"factory_cas":[")" + digest("ca") + "\"]";
    catalogue.add(std::make_shared<Product>(product("p", lists_it)));
    catalogue.add(std::make_shared<Product>(product("other", "")));
    const auto key_for = [&](const std::string& name, const std::string& ca, const char* wanted) {
        const auto chain = std::make_shared<std::vector<std::string>>(1, digest(ca));
        const auto found =
            factory_applicant({name, "", digest("f"), {}, 0, chain}, catalogue, wanted);
        return found ? found->key() : "none";
    };
    EXPECT_EQ(key_for("d", "ca", ""), "p/d");
    EXPECT_EQ(key_for("d", "ca", "other"), "p/d");
    EXPECT_EQ(key_for("p/d", "ca", ""), "p/d");
    EXPECT_EQ(key_for("other/d", "ca", ""), "none");
    EXPECT_EQ(key_for("d", "another ca", "p"), "none");
    catalogue.add(std::make_shared<Product>(product("q", lists_it)));
    EXPECT_EQ(key_for("d", "ca", ""), "none");
    EXPECT_EQ(key_for("d", "ca", "q"), "q/d");
}

TEST(Enrolment, AnEndedCertificateRenewsOnlyInItsGraceAndUnrevoked) {
    Device held = device();
    add_issued(held.enrolled, issued("a"), false, kNow);
    const std::uint64_t grace_end = kNow + kYear + 10 * kSecondsOfDay;
    EXPECT_EQ(verdict(holder_of("a"), {&held}, "key", grace_end - 1), "ok");
    EXPECT_EQ(verdict(holder_of("a"), {&held}, "key", grace_end), "ended");
    EXPECT_EQ(verdict(holder_of("unrecorded"), {&held}), "wrong_certificate");
    EXPECT_EQ(revoke_issued(held.enrolled, "a").size(), 1U);
    EXPECT_EQ(verdict(holder_of("a"), {&held}), "wrong_certificate");
    EXPECT_EQ(verdict({Applicant::Kind::kFactory, "p", "d"}, {&held}), "barred");
}

TEST(Enrolment, ACertificateOfTheHubPassesOnlyWhereItIsHeldAgainstItsRecord) {
    const Certificate certificate{
        "p/d", "", digest("a"), {"urn:causeway:device:p/d", "urn:causeway:enrolled:p"}, kNow + 1};
    Presented presented;
    presented.certificate = &certificate;
    const auto may_log_in = [&](std::initializer_list<Scheme> schemes, std::uint64_t now = kNow) {
        ListenerPolicy listener;
        for (const Scheme scheme : schemes) {
            listener.schemes.add(scheme);
        }
        return !applicant_at_login(presented, listener, nullptr, now);
    };
    EXPECT_TRUE(may_log_in({}));
    EXPECT_TRUE(may_log_in({Scheme::kX509, Scheme::kScram}));
    EXPECT_FALSE(may_log_in({Scheme::kX509}, kNow + 1));
    EXPECT_FALSE(may_log_in({Scheme::kPassword}));
    presented.method = "SCRAM-SHA-256";
    EXPECT_FALSE(may_log_in({Scheme::kX509, Scheme::kScram}));
}

// The device asks with the certificate that it has stored, and most answers are lost.
TEST(Enrolment, TheStoredCertificateStaysGoodWhateverIsLost) {
    constexpr unsigned kSeed = 88;
    std::mt19937 random(kSeed);  // NOLINT(cert-msc32-c,cert-msc51-cpp): The test must repeat.
    Device held = device();
    std::string stored = "first";
    add_issued(held.enrolled, issued(stored), false, kNow);
    for (int round = 0; round < 2'000; ++round) {
        ASSERT_EQ(verdict(holder_of(stored), {&held}), "ok") << "seed " << kSeed << ", " << round;
        note_connected(held.enrolled, digest(stored));
        const std::string next = std::to_string(round);
        add_issued(held.enrolled, issued(next, next), false, kNow);
        stored = random() % 8 == 0 ? next : stored;
        ASSERT_EQ(decode_device("p/d", encode(held)), held);
    }
    EXPECT_EQ(verdict(holder_of("first"), {&held}), "wrong_certificate");
}

TEST(Enrolment, RenewalsAreSpread) {
    constexpr int kDevices = 2'000;
    std::vector<int> by_life(10);
    std::vector<int> by_move(10);
    for (int i = 0; i < kDevices; ++i) {
        const IssuedCertificate one = issued(std::to_string(i));
        ++by_life.at((renewal_due_s(one, {"issuer", kNow, 10}) - kNow - kYear * 3 / 5) * 50 /
                     kYear);
        ++by_move.at((renewal_due_s(one, {"another", kNow, 10}) - kNow) / kSecondsOfDay);
    }
    EXPECT_GT(std::ranges::min(by_life), kDevices / 15);
    EXPECT_GT(std::ranges::min(by_move), kDevices / 15);
}

}  // namespace
}  // namespace causeway::auth::enrolment_test

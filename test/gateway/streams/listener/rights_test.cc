// The rights of tokens to streams and consumer groups.
#include <gtest/gtest.h>

#include "gateway/access/tokens/permit.h"

namespace causeway::access {
namespace {

Result<Token> token_with(const std::string& keys) {
    return parse_token(R"({"id": "0123456789ab", "sha256": ")" + hash_of("") + "\", " + keys + "}");
}

std::string rights_to(std::string_view thing, const std::string& keys) {
    const Principal who = principal_of(token_with(keys).value());
    std::string rights;
    for (const auto& [letter, has] : {std::pair('s', may_see_stream(who, thing)),
                                      {'r', may_read_stream(who, thing)},
                                      {'w', may_write_stream(who, thing)},
                                      {'m', may_manage_stream(who, thing)},
                                      {'l', may_link_streams(who)},
                                      {'g', may_see_group(who, thing)},
                                      {'u', may_use_group(who, thing)}}) {
        rights.push_back(has ? letter : '-');
    }
    return rights;
}

TEST(StreamRights, AnAppHasWhatItsListsName) {
    const std::string app = R"("role": "app", "queues": ["*"], "read_streams": ["in", "own-*"],
                               "write_streams": ["out", "own-*"], "groups": ["my group*"])";
    EXPECT_EQ(rights_to("in", app), "sr-----");
    EXPECT_EQ(rights_to("out", app), "s-w----");
    EXPECT_EQ(rights_to("own-1", app), "srwm---");
    EXPECT_EQ(rights_to("my group/1", app), "-----gu");
    EXPECT_EQ(rights_to("inner", app), "-------");
    EXPECT_EQ(parse_token(to_json(token_with(app).value(), true)).value(), token_with(app).value());
}

TEST(StreamRights, OtherRolesGoByTheirAreas) {
    EXPECT_EQ(rights_to("a", R"("role": "read-only")"), "s----g-");
    EXPECT_EQ(rights_to("a", R"("role": "operator")"), "srwmlgu");
    EXPECT_EQ(rights_to("a", R"("role": "operator", "areas": ["streams"])"), "srwm-gu");
    EXPECT_EQ(rights_to("a", R"("role": "admin", "areas": ["queues", "publish"])"), "s----g-");
}

TEST(StreamRights, WrongListsAreRefused) {
    for (const std::string wrong :
         {R"("read_streams": ["a/b"])", R"("write_streams": ["a*b"])", R"("groups": [""])",
          R"("groups": ["*a"])", R"("groups": "a")"}) {
        EXPECT_FALSE(token_with(R"("role": "app", "queues": ["q"], )" + wrong)) << wrong;
    }
    EXPECT_FALSE(token_with(R"("role": "read-only", "read_streams": ["a"])"));
}

}  // namespace
}  // namespace causeway::access

causeway_test(core_shadow_test SOURCES file_url_test.cc search_test.cc tree_test.cc DEPS core_shadow PkgConfig::json)
causeway_fuzz(shadow_update SOURCE update_fuzz.cc DEPS core_shadow PkgConfig::json)

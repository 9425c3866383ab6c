causeway_test(core_shadow_test SOURCES tree_test.cc DEPS core_shadow PkgConfig::json)
causeway_fuzz(shadow_update SOURCE update_fuzz.cc DEPS core_shadow PkgConfig::json)

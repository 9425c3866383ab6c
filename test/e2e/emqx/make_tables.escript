#!/usr/bin/env escript
%% Writes export/mnesia as `emqx ctl data export` of EMQX 5.8 does: Mnesia's backup of each table, with EMQX's records.
%% It needs the packages erlang-base and erlang-mnesia. Run it in this folder; the tests use only its result.
%% A user's hash is SHA-256 of NAME-pw and the salt, as cluster.hocon says.
main(_) ->
    ok = mnesia:start(),
    table(emqx_authn_mnesia, user_info, [user_id, password_hash, salt, is_superuser], [
        user('mqtt:global', <<"root">>,
             <<"f49fa554538fbb574711f4c42abc5bba9cecd97383ff16ff748ca0fd33fc2ad5">>, true),
        user('mqtt:global', <<"alice">>,
             <<"5e0f98a72319ce1b2faa85a9047723add24341ba59eafaa9ebf6ba8cd3e7be35">>, false),
        user('mqtt:global', <<"ann@example.com">>,
             <<"355280924da995d5bd06fccc97b7e85a1ee74e0c674140c98980de03c75dcef0">>, false),
        user('ws:default', <<"browser">>,
             <<"8910c5ca53ec945733d9077fb465bb24d2058cd5719cd75cc39cc246f8a8963f">>, false)
    ]),
    Any = [{qos, [0, 1, 2]}, {retain, all}],
    table(emqx_acl, emqx_acl, [who, rules], [
        {emqx_acl, 0, [{deny, {all, Any}, <<"plant/secret">>}, {allow, {all, Any}, <<"home/${username}/#">>}]},
        {emqx_acl, {1, <<"alice">>}, [
            {allow, {publish, [{qos, [0, 1]}, {retain, false}]}, <<"plant/#">>},
            {allow, subscribe, {eq, <<"news">>}}
        ]},
        %% A row of this size is stored with a checksum.
        {emqx_acl, {2, <<"c1">>}, lists:duplicate(1200, {allow, {all, Any}, <<"c1/#">>})}
    ]).

user(Group, Name, Hash, IsSuperuser) -> {user_info, {Group, Name}, Hash, <<"5f3a9c01d2e4b6a8">>, IsSuperuser}.

table(Name, Record, Attributes, Rows) ->
    {atomic, ok} = mnesia:create_table(Name, [{type, ordered_set}, {record_name, Record}, {attributes, Attributes}]),
    [ok = mnesia:dirty_write(Name, Row) || Row <- Rows],
    {ok, Name, _} = mnesia:activate_checkpoint([{name, Name}, {min, [Name]}, {ram_overrides_dump, true}]),
    ok = mnesia:backup_checkpoint(Name, "export/mnesia/" ++ atom_to_list(Name)).

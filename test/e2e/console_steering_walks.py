"""The walks of console_test.py through the buttons of Sinks, when somebody else acts too or an answer is lost."""
import json

from console_form_walks import activated
from console_rule_walks import files_in_force, in_force
from console_sink_walks import closed_port, state_of
from hub import Hook

SENDER = {"id": "bell", "sql": "SELECT payload FROM 'bell/#'", "actions": [{"http": {"sink": "pager"}}]}
# The next change reaches the hub, and its answer does not reach the page.
LOSE_AN_ANSWER = """{
    const ask = fetch;
    fetch = async (url, options) => {
        const answer = await ask(url, options);
        if (options?.method === "GET" || url.endsWith("/check")) return answer;
        fetch = ask;
        throw new TypeError("lost");
    };
    0
}"""


def pager(walk, **more):
    return {"sink": "pager", "url": f"http://127.0.0.1:{closed_port(walk)}/", **more}


def hook(walk, status):
    endpoint = Hook(lambda _: status)
    walk.stack.callback(endpoint.server.shutdown)
    return endpoint


def all_entries(walk):
    return [entry for text in files_in_force(walk).values() for entry in json.loads(text)]


def somebody_activates(walk, *entries):
    files = [{"name": "site.json", "text": json.dumps(entries, indent=2)}]
    walk.rules_run(walk.api("PUT", "/v1/rules?confirm=true", {"files": files})["active"])


def ring(walk):
    walk.api("POST", "/v1/publish", {"topic": "bell/1", "payload": "ding", "qos": 1})


def test_steering_what_is_given_up_leads_to_its_queue_and_rule(walk, page):
    sink = {"sink": "pager", "url": hook(walk, 400).url, "retry": {"max_attempts": 1}}
    with in_force(walk, sink, SENDER):
        for count, text, queue in (1, "1 message", "parked.sink.pager"), (2, "2 messages", "unheard"):
            ring(walk)
            walk.holds(queue, 1)
            walk.until("the count", lambda: state_of(walk, "pager")["dead_lettered"] == count)
            walk.open("sinks")
            page.inspect(f"sink-given-up-{count}", text, queue)
            page.click(text, row="pager")
            walk.shows("h1", [queue])
            page.see("ding")
            walk.api("POST", f"/v1/queues/{queue}/purge", {"confirm": True})
            somebody_activates(walk, {**sink, "dead_letter": "unheard"}, SENDER)
        page.click("Sinks")
        page.click("bell", row="pager")
        page.see("FROM 'bell/#'")


def test_steering_a_name_that_exists_is_refused(walk, page):
    sink, other = pager(walk), {"sink": "log", "type": "console"}
    with in_force(walk, sink, other):
        walk.open("sinks")
        page.ask("New sink")
        page.submit("Create", {"Name": "pager", "URL": sink["url"] + "new"})
        page.see("exists already")
        assert all_entries(walk) == [sink, other]
        page.fill({"Name": "second"})
        page.do("evaluate", LOSE_AN_ANSWER)
        page.click("Create")
        page.see("may have been done or not")
        page.answer("Create")
        page.see("in force already")
        assert [one["url"] for one in all_entries(walk) if one["sink"] == "second"] == [sink["url"] + "new"]


def test_steering_nobody_undoes_anothers_change(walk, page):
    sink, other = pager(walk), {"sink": "log", "type": "console"}
    with in_force(walk, sink):
        walk.open("sinks")
        page.ask("Edit", row="pager")
        somebody_activates(walk, sink, other)
        activated(walk, page, lambda: page.answer("Save", {"Description": "mine"}))
        assert all_entries(walk) == [{**sink, "description": "mine"}, other]

        for button, submit, fields in ("Edit", "Save", {"Description": "late"}), ("Delete", "Delete", {}):
            theirs = {**sink, "description": f"theirs, before {button}"}
            page.ask(button, row="pager")
            somebody_activates(walk, theirs)
            page.submit(submit, fields)
            page.see("Somebody has changed")
            page.answer("Cancel")
            assert all_entries(walk) == [theirs]

        page.ask("Edit", row="pager")
        page.do("evaluate", LOSE_AN_ANSWER)
        page.submit("Save", {"Description": "twice"})
        page.see("may have been done or not")
        page.answer("Save")
        assert all_entries(walk) == [{**sink, "description": "twice"}]


def test_steering_says_what_was_so_already(walk, page):
    endpoint = hook(walk, 503)
    sink = {"sink": "pager", "url": endpoint.url, "retry": {"initial_ms": 600_000, "max_ms": 600_000}}
    with in_force(walk, sink, SENDER):
        ring(walk)
        walk.open("sinks")
        page.ask("Retry now", row="pager")
        calls = len(endpoint.calls)
        page.answer("Retry now")
        walk.until("another attempt", lambda: len(endpoint.calls) > calls)
        page.ask("Retry now", row="pager")
        walk.api("POST", "/v1/sinks/pager/pause")
        page.click("Retry now")
        page.see("is paused, so it tries nothing")
        page.answer("Cancel")
        for button, said in ("Resume", "was not paused"), ("Pause", "was paused already"):
            page.ask(button, row="pager")
            walk.api("POST", f"/v1/sinks/pager/{button.lower()}")
            page.answer(button)
            page.see(said)
            assert bool(state_of(walk, "pager")["paused"]) == (button == "Pause")

        page.ask("Delete", row="pager")
        page.inspect("sink-in-use", "Rules still send to pager")
        page.click("bell")
        activated(walk, page, lambda: page.act("Delete"))
        page.click("Sinks")
        page.ask("Delete", row="pager")
        page.see("Its backlog of 1 message waits")
        activated(walk, page, lambda: page.answer("Delete"))
        page.see("not configured")
        page.ask("Resume", row="pager")
        page.see("it delivers nothing")
        page.answer("Resume")
        walk.until("the end of the pause", lambda: not state_of(walk, "pager")["paused"])

        mended = hook(walk, 200)
        page.ask("New sink")
        activated(walk, page, lambda: page.answer("Create", {"Name": "pager", "URL": mended.url}))
        assert "ding" in walk.until("the backlog", lambda: mended.calls)[0][1]


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_")]

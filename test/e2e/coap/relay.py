"""aiocoap as a relay of coap_clients.py."""
import asyncio
import os
import sys

import aiocoap

BASE = os.environ["BASE"]


async def follow(observation):
    async for note in observation:
        if note.code.is_successful():
            print("note", note.payload.hex(), flush=True)


async def main():
    context = await aiocoap.Context.create_client_context(transports=["tinydtls", "udp6"])
    if key := os.environ.get("KEY"):
        context.client_credentials.load_from_dict(
            {BASE + "/*": {"dtls": {"psk": key.encode(), "client-identity": os.environ["IDENTITY"].encode()}}})
    followers = []
    while line := await asyncio.to_thread(sys.stdin.readline):
        method, path, payload = line.rstrip("\n").split(" ", 2)
        if method == "race":
            both = await asyncio.gather(*(
                context.request(aiocoap.Message(code=aiocoap.POST, uri=f"{BASE}/{path}", payload=one.encode())).response
                for one in payload.split("\t")))
            print("response", ",".join(one.code.dotted for one in both), flush=True)
            continue
        request = context.request(aiocoap.Message(
            code=aiocoap.POST if method == "post" else aiocoap.GET, uri=f"{BASE}/{path}", payload=payload.encode(),
            observe=0 if method == "observe" else None))
        if method == "observe":
            followers.append(asyncio.create_task(follow(request.observation)))
        response = await request.response
        print("response", response.code.dotted, response.payload.hex(), flush=True)


asyncio.run(main())

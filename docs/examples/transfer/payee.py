"""The payee's bank credits each transfer once, or refuses it for good, and tells the payer's bank."""
import contextlib
import json

import bank

ATTEMPTS = 3  # while an account is frozen


def credit(transfer: str, account: str, amount: int, last_attempt: bool) -> str | None:
    """Returns the outcome, or None if it is too early to tell."""
    with bank.books("payee.db") as db:
        if state := bank.state_of(db, transfer):  # the message has come before
            return state
        if db.execute("SELECT 1 FROM accounts WHERE name = ? AND frozen", (account,)).fetchone() and not last_attempt:
            return None
        taken = db.execute("UPDATE accounts SET balance = balance + ? WHERE name = ? AND NOT frozen",
                           (amount, account)).rowcount
        state = "credited" if taken else "refused"
        db.execute("INSERT INTO transfers VALUES (?, ?, ?, ?)", (transfer, state, account, amount))
        return state


while True:
    for message in bank.call("POST", "credits/receive", wait_s=20)["messages"]:
        order, receipts = json.loads(message["payload"]), [message["receipt"]]
        outcome = credit(message["key"], order["account"], order["amount"], message["receive_count"] >= ATTEMPTS)
        if outcome is None:
            bank.call("POST", "credits/retry", receipts=receipts, note="the account is frozen")
        else:
            with contextlib.suppress(bank.Conflict):  # it is done already, or the message comes again
                bank.call("POST", "credits/ack", receipts=receipts,
                          send=[{"queue": "outcomes", "key": message["key"], "payload": outcome}])

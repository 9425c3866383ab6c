"""The payer's bank answers check-backs, and ends each transfer when it hears what became of the credit."""
import bank


def answer_check(transfer: str) -> None:
    with bank.books("payer.db") as db:
        # pay.py may be slow and not dead. This row keeps it from debiting after we have said no.
        db.execute("INSERT OR IGNORE INTO transfers (id, state) VALUES (?, 'cancelled')", (transfer,))
        decision = "rollback" if bank.state_of(db, transfer) == "cancelled" else "commit"
    bank.call("POST", f"credits/transactions/{transfer}/{decision}")


def finish(transfer: str, outcome: str) -> str | None:
    with bank.books("payer.db") as db:
        row = db.execute("SELECT amount, account FROM transfers WHERE id = ? AND state = 'debited'",
                         (transfer,)).fetchone()
        if row and outcome == "credited":
            db.execute("UPDATE transfers SET state = 'done' WHERE id = ?", (transfer,))
        elif row:  # the compensation
            db.execute("UPDATE accounts SET balance = balance + ? WHERE name = ?", row)
            db.execute("UPDATE transfers SET state = 'refunded' WHERE id = ?", (transfer,))
        return bank.state_of(db, transfer)


while True:
    for check in bank.call("POST", "credits/checks", max=10)["transactions"]:
        answer_check(check["id"])
    for message in bank.call("POST", "outcomes/receive", wait_s=1)["messages"]:
        print(message["key"], finish(message["key"], message["payload"]), flush=True)
        bank.call("POST", "outcomes/ack", receipts=[message["receipt"]])

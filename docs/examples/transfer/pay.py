"""The payer's bank begins transfers. Each line of the input is ID FROM TO AMOUNT, and may be repeated."""
import json
import sys

import bank


def debit(transfer: str, account: str, amount: int) -> str:
    with bank.books("payer.db") as db:
        if state := bank.state_of(db, transfer):  # a repetition, or a check-back was quicker
            return state
        covered = db.execute("UPDATE accounts SET balance = balance - :amount"
                             " WHERE name = :name AND NOT frozen AND :amount BETWEEN 1 AND balance",
                             {"name": account, "amount": amount}).rowcount
        state = "debited" if covered else "cancelled"
        db.execute("INSERT INTO transfers VALUES (?, ?, ?, ?)", (transfer, state, account, amount))
        return state


def pay(transfer: str, source: str, target: str, amount: int) -> str:
    transaction = f"credits/transactions/{transfer}"
    order = json.dumps({"account": target, "amount": amount})
    try:
        bank.call("PUT", transaction, messages=[{"key": transfer, "payload": order}])
    except bank.Conflict as used:
        return str(used)
    state = debit(transfer, source, amount)  # this decides; if we die from here on, payer.py tells the hub
    bank.call("POST", transaction + ("/rollback" if state == "cancelled" else "/commit"))
    return state


for line in sys.stdin:
    name, payer, payee, cents = line.split()
    print(name, pay(name, payer, payee, int(cents)), flush=True)

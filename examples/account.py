#!/usr/bin/env python3
"""State in a KV key, which one task at a time changes. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker account:app &
python3 account.py
"""

import json

import overwatch

app = overwatch.App()


def add(key: str, amount: int) -> int:
    """The account remembers the idempotency keys of its newest changes, so a repeat changes nothing."""
    stored = app.client.get_key(key)
    account = json.loads(stored.value) if stored else {"balance": 0, "changes": []}
    for change, balance in account["changes"]:
        if change == overwatch.step_key():
            return int(balance)
    balance = account["balance"] + amount
    changes = [*account["changes"][-99:], [overwatch.step_key(), balance]]
    value = json.dumps({"balance": balance, "changes": changes})
    app.client.set_key(key, value, version=stored.version if stored else 0)  # fails if the key has changed
    return int(balance)


@app.task(max_attempts=5, keep_locks=True)
def deposit(ctx: overwatch.Context, key: str, amount: int) -> int:
    return ctx.step("add", lambda: add(key, amount))


def pay_in(user: str, amount: int) -> int:
    key = f"accounts/{user}"
    return deposit.options(resources={"exclusive": [key]}).submit(key, amount).result()


if __name__ == "__main__":
    print([pay_in("ann", amount) for amount in (10, 20, 5)])

#!/usr/bin/env python3
"""State in a KV key, which one task at a time changes. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker account:app &
python3 account.py
"""

import overwatch

app = overwatch.App(strict=True)


@app.task(max_attempts=5, keep_locks=True)
def deposit(ctx: overwatch.Context, key: str, amount: int) -> int:
    balance = ctx.step("add", lambda: amount + int(x.value if (x := app.client.get_key(key)) else 0))
    app.client.set_key(key, str(balance))  # a replay writes the same balance
    return balance


def pay_in(user: str, amount: int) -> int:
    key = f"accounts/{user}"
    return deposit.options(resources={"exclusive": [key]}).submit(key, amount).result()


if __name__ == "__main__":
    print([pay_in("ann", amount) for amount in (10, 20, 5)])

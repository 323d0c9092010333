"""Reads what earlier versions have stored without strict steps, so that those tasks finish. No new task needs it."""

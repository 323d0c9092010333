from asgiref.sync import sync_to_async
from django.db import connection, transaction
from overwatch.django import app

from .models import Note


def backend():
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_backend_pid()")
        return cursor.fetchone()[0]


@app.task
def record(ctx, text):
    Note.objects.create(text=text)


@app.task
def read(ctx, note_id):
    return Note.objects.get(id=note_id).text


@app.task
def in_thread(ctx):
    return backend()


@app.task(process=True)
def in_process(ctx):
    return backend()


@app.task
async def on_loop(ctx):
    return await sync_to_async(backend)()


@app.task
async def in_step(ctx):
    return await ctx.step("query", backend)


@app.task
def in_leaked_transaction(ctx):
    transaction.atomic().__enter__()
    return backend()


@app.task(process=True)
def database_in_process(ctx):
    return connection.settings_dict["NAME"]


@app.task(process=True)
def saved_in_process(ctx):
    return Note.objects.create(text="{receiver}").text

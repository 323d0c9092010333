import os
import sys
import time

from django.tasks import task
from overwatch.django.models import OutboxEntry


class Bounced(Exception):
    pass


@task
def add(a, b=0):
    return a + b


@task
async def count_rows():
    return (await OutboxEntry.objects.acount() >= 0, "rows")


@task(takes_context=True, backend="retrying")
def deliver(context, failures):
    if context.attempt <= failures:
        raise Bounced(f"attempt {context.attempt} {'x' * 5000} end")
    return context.task_result.id


@task
def wait_for_file(path):
    while not os.path.exists(path):
        time.sleep(0.02)


@task
def exits():
    sys.exit("no such report")


@task
def not_json():
    return object()


@task(backend="immediate")
def A_function_of_another_backend_with_a_name_that_is_too_long_for_a_task_type():
    return os.getpid()

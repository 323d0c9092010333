from django.db import transaction
from django.http import HttpResponse
from django.urls import path

from . import receivers  # noqa: F401
from .models import Note
from .tasks import read


def add(request, text):
    with transaction.atomic():
        note = Note.objects.create(text=text)
        in_transaction = read.submit(note.id)
    direct = read.submit(Note.objects.get(id=note.id).id)
    return HttpResponse(f"{in_transaction.result(90)} {direct.result(90)} {Note.objects.get(id=note.id).text}")


urlpatterns = [path("<text>", add)]

"""Only the URLs import this module, and it registers nothing with the app."""

from django.db.models.signals import pre_save
from django.dispatch import receiver

from .models import Note


@receiver(pre_save, sender=Note)
def replace_placeholder(instance, **_):
    instance.text = instance.text.replace("{receiver}", "received")

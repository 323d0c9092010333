# mypy: disable-error-code="import"
"""Django imports this module when it starts, in the web server and in the worker."""

from django.core.mail import send_mail
from overwatch import Context
from overwatch.django import app

from .models import Order


@app.task(max_attempts=5)
def confirm_order(ctx: Context, order_id: int) -> str:
    order = Order.objects.get(id=order_id)
    subject = f"Order {order.id} is confirmed"

    def mail() -> None:
        send_mail(subject, f"Total: {order.total}", "shop@example.org", [order.email])

    def confirm() -> None:
        Order.objects.filter(id=order_id).update(status="confirmed")

    ctx.step("mail", mail)
    ctx.step("confirm", confirm)
    return subject

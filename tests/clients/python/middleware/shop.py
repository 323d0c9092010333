"""What the manual's examples of middleware take for granted. The test appends them to a copy of this file."""

import os

import overwatch
from sqlalchemy import NullPool
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column


class Base(DeclarativeBase):
    pass


class Payment(Base):
    __tablename__ = "payments"

    key: Mapped[str] = mapped_column(primary_key=True)
    cents: Mapped[int]


app = overwatch.App()
sessions = async_sessionmaker(create_async_engine(f"sqlite+aiosqlite:///{os.environ['DATABASE']}", poolclass=NullPool))

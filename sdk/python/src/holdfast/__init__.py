"""Client of Holdfast, an open data trustee. Start with `Holdfast`."""
from .client import Aggregate, BatchLine, Changes, ConsoleLink, Deposit, Erasure, Found, Holdfast, ImportSummary
from .download import Archive, ByteStream, Download
from .errors import (Conflict, Failed, Forged, HoldfastError, Invalid, LimitSpent, Misconfigured, NotFound, Refused,
                     Unauthenticated, Unavailable)
from .files import FileDescription, FileLink, Link, Uploaded, UploadLink
from .queries import QueryPage, QueryResult
from .receipts import Notice, Receipt, check_notice, check_receipt
from .release import Release
from .tickets import Ticket
from .writer import WriteOutcome, Writer
from .writes import Kept, Write, WriteResult, Written

__all__ = ["Aggregate", "BatchLine", "Changes", "Conflict", "ConsoleLink", "Deposit", "Erasure", "Failed", "Forged", "Found", "Holdfast",
           "HoldfastError", "ImportSummary", "Invalid", "Kept", "LimitSpent", "Misconfigured", "NotFound", "Notice", "QueryPage", "QueryResult",
           "Receipt", "Refused", "Release", "Ticket", "Unauthenticated", "Unavailable", "Write", "WriteResult", "Written", "check_notice",
           "check_receipt", "Archive", "ByteStream", "Download", "FileDescription", "FileLink", "Link", "Uploaded", "UploadLink",
           "WriteOutcome", "Writer"]
